// Finds out who uses a block device, from /proc, sysfs and configfs. Each result is a sentence.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/storage/block_device.h"

namespace hapair::agent {

// Searches the mount namespaces of all processes.
std::optional<std::string> mounted_anywhere(const BlockDevice& device);
// Call for a device that refuses an exclusive open.
std::string name_exclusive_holder(const BlockDevice& device);
// Processes, loop devices, nvmet and LIO's fileio can write to a device without claiming it. Readers do not count.
std::optional<std::string> find_unclaiming_writer(const std::vector<BlockDevice>& devices);

}  // namespace hapair::agent
