// Maps partitions and multipath paths to the disk that can be reserved. It reads only sysfs.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/storage/block_device.h"

namespace hapair::agent {

// Also true for a multipath map of SCSI disks.
bool is_scsi_disk(const BlockDevice& device);
// The host IDs of the controllers of a namespace of NVMe over Fabrics. Empty for any other device.
std::set<std::string> nvme_host_ids(const BlockDevice& device);
// It is of a kind that hapair can reserve, if the disk supports that.
inline bool is_reservable_disk(const BlockDevice& device) {
  return is_scsi_disk(device) || !nvme_host_ids(device).empty();
}
bool is_assembled_array(const BlockDevice& device);
// False for a SCSI path that is blocked or offline. A command to it would wait for its recovery.
bool accepts_commands(const BlockDevice& device);
// The multipath map that has this device as a path, if any.
std::optional<BlockDevice> multipath_map_of(const BlockDevice& device);
// A map on the device or on its whole disk keeps a mount or a target from claiming it. Returns "PROBLEM; REMEDY", or
// an empty text if all maps are among `harmless`.
std::string claim_problem(const BlockDevice& device, const std::vector<BlockDevice>& harmless = {});
// The disk or multipath map that has this device as a partition, if any.
std::optional<BlockDevice> partitioned_disk(const BlockDevice& device);
std::vector<BlockDevice> partitions_of(const BlockDevice& disk);
// The small, unused partition that ZFS adds to a whole disk.
bool is_zfs_filler(const BlockDevice& partition);
// What every node that sees this device knows it by, as "KIND=VALUE" without a colon. Empty if it has nothing like
// that.
std::string shared_identity(const BlockDevice& device);
// True only if the two identities are of one kind, and differ.
bool are_other_disks(const std::string& one, const std::string& other);
// A name in /dev/disk/by-id, which no other disk gets after this one is removed. Falls back to display_name().
std::string lasting_name(const BlockDevice& disk);

}  // namespace hapair::agent
