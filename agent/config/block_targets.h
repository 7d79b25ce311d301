// What the parameters of hapair's own iSCSI and NVMe resources say.
#pragma once

#include <optional>
#include "agent/config/pool_config.h"
#include "agent/types/block/target_settings.h"

namespace hapair::agent {

// Empty for other resources.
std::optional<block::Target> target_of(const ResourceConfig& resource);
// Whether the pool is an iSCSI or NVMe target, with any agent.
bool serves_blocks(const PoolConfig& pool);

}  // namespace hapair::agent
