// How partitions and multipath maps lead to the disk that takes a reservation. It reads only sysfs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/storage/block_device.h"

namespace hapair::agent {

// Or a multipath map of such disks.
bool is_scsi_disk(const BlockDevice& device);
// Nothing unless the device is one of its paths.
std::optional<BlockDevice> multipath_map_of(const BlockDevice& device);
// Nothing unless the device is a partition, of a disk or of a multipath map.
std::optional<BlockDevice> partitioned_disk(const BlockDevice& device);
std::vector<BlockDevice> partitions_of(const BlockDevice& disk);
// The small, unused partition that ZFS adds to a whole disk.
bool is_zfs_filler(const BlockDevice& partition);
// A name that no other disk gets after this one is removed, if udev has made one.
std::string lasting_name(const BlockDevice& disk);

}  // namespace hapair::agent
