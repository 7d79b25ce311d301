// The storage that each resource starts from, as far as hapair can identify it.
#pragma once

#include <vector>

#include "agent/storage/storage_source.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

// Each once. What lies inside the pool's own layers is left out. A replicated pool has none, because its nodes have
// different disks by design, and DRBD compares its own UUIDs.
std::vector<StorageSource> storage_sources(const PoolConfig& pool);
// Those of `sources` that must be right before this resource starts.
std::vector<StorageName> storage_names(const PoolConfig& pool, const ResourceConfig& resource,
                                       const std::vector<StorageSource>& sources);
std::vector<StorageName> storage_names(const std::vector<StorageSource>& sources);

}  // namespace hapair::agent
