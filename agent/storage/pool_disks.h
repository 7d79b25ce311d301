// Finds the whole SCSI disks below a pool's storage.
#pragma once

#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::agent {

struct PoolDisks {
  std::vector<std::string> disks{};
  std::string gap{};  // why reserving these would not stop all of the partner's writes to the pool; empty if it would
};

// `storage` is ResourceConfig::storage. A disk is listed only if all of it belongs to the pool.
PoolDisks find_pool_disks(const std::vector<std::string>& storage, Duration wait_limit);
bool same_device(const std::string& one, const std::string& other);

}  // namespace hapair::agent
