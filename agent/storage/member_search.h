// Finds the block devices that hold a volume group, a ZFS pool or an md array, whether it is active on this node or
// not. It runs LVM, ZFS and mdadm tools, which read the disks and may block. Nothing is written to a disk.
#pragma once

#include <string>
#include <vector>

#include <cstdint>
#include "agent/storage/block_device.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct Members {
  std::vector<BlockDevice> devices{};
  std::string gap{};         // why the list may lack a disk that the partner can write to; empty if it is complete
  bool only_absent = false;  // the gap is that a disk was not found, and not that the search failed
};

enum class DiskScope : std::uint8_t { scsi, all };

// `wait_limit` applies to each program.
Members members_of_volume_group(const std::string& group, Duration wait_limit);
Members members_of_zfs_pool(const std::string& pool, Duration wait_limit, DiskScope scope = DiskScope::scsi);
// `configuration` is the mdadm.conf that has the array's UUID.
Members members_of_array(const std::string& array, const std::string& configuration, Duration wait_limit,
                         DiskScope scope = DiskScope::scsi);

}  // namespace hapair::agent
