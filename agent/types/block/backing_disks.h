// The block devices behind a target.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/types/block/configfs.h"
#include "agent/types/block/target_settings.h"
#include "ccm/base/fd.h"

namespace hapair::block {

// Waits up to 30 s for the devices, and frees them of partition maps. Keep the result until the target has them: while
// ZFS imports another pool, it refuses to open a volume that is not open yet.
std::expected<std::vector<Fd>, std::string> open_disks(const std::vector<Disk>& disks);
// Fails unless the device can be opened exclusively. LIO does that itself, but nvmet does not.
Outcome require_unclaimed(const std::string& device);
// Reads the first block of each.
Outcome read_disks(const std::vector<Disk>& disks);
bool is_same_device(const std::string& one, const std::string& other);
// Runs modprobe unless the module is loaded.
Outcome load_module(const std::string& name);

}  // namespace hapair::block
