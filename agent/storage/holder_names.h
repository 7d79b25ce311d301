// Finds out who uses a block device or a mount, from /proc, sysfs and configfs. Each result is a sentence.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/storage/block_device.h"
#include "agent/storage/mount_table.h"

namespace hapair::agent {

// Searches the mount namespaces of all processes.
std::optional<std::string> mounted_anywhere(const BlockDevice& device);
// Call for a device that refuses an exclusive open. `points` are the folders on which it may have been mounted.
std::string name_exclusive_holder(const BlockDevice& device, const std::set<std::string>& points);
// Processes, loop devices, nvmet and LIO's fileio can write to a device without claiming it. Readers do not count.
std::optional<std::string> find_unclaiming_writer(const std::vector<BlockDevice>& devices);
// Readers count too.
std::optional<std::string> find_any_user(const std::vector<BlockDevice>& devices);

struct BusyMounts {
  std::set<std::string> points{};   // where the file systems are or were mounted
  std::set<std::string> numbers{};  // as in the mount table
};
// What may keep them from being unmounted or freed, beginning with the kernel's users.
std::vector<std::string> mount_holders(const BusyMounts& busy);
// A few of them, as one text.
std::string first_holders(const std::vector<std::string>& holders);

}  // namespace hapair::agent
