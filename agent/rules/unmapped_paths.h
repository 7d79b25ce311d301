// The rule against a disk with several paths and no multipath map. A reservation would register only one path, and udev
// may move the disk's links to another, whose writes and signs of life the disk then refuses. It reads only sysfs.
#pragma once

#include <string>
#include <utility>
#include <vector>
#include "agent/storage/resolver.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

// At most one problem for each resource. A replicated pool's disks are not shared, so they do not count.
std::vector<std::pair<ResourceId, std::string>> find_unmapped_paths(const PoolList& pools, const MemberDisks& members);

}  // namespace hapair::agent
