// What the pools use, as their types say, and the conflicts and volatile caches that follow from it.
#pragma once

#include <functional>
#include <string>
#include <vector>
#include "agent/storage/conflicts.h"
#include "agent/types/resource_type.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {

// Empty for an agent that hapair does not know. Only all_usages_of() includes the disks below replicas.
Usages usages_of(const ResourceConfig& resource);
Usages all_usages_of(const ResourceConfig& resource);
Usages usages_in(const PoolList& pools);  // all_usages_of() each resource
bool has_usages(const PoolConfig& pool);

// Their titles have `separator` between the names of the pool and the resource.
std::vector<Conflict::User> users_in(const PoolList& pools, const std::function<Usages(const ResourceConfig&)>& usages,
                                     const char* separator);
// The mailbox disks, and then everything that the pools use.
std::vector<Conflict::User> users_in(const ccm::PairConfig& pair, const PoolList& pools);
// Among the pools and the mailbox disks, in the order of the configuration.
std::vector<Conflict> find_conflicts(const ccm::PairConfig& pair, const PoolList& pools,
                                     const MemberDisks& members = {});

struct VolatileCache {
  ResourceId resource;
  std::string text;                    // a sentence with the remedy
  std::vector<std::string> command{};  // the remedy, if it is one command
  bool refused = false;                // by a rule; otherwise it is only reported
};
std::vector<VolatileCache> find_volatile_caches(const PoolList& pools, const ToolReports& reports);
// Those that no rule refuses.
std::vector<VolatileCache> tolerated_caches(const PoolList& pools, const ToolReports& reports);
// Without the file system in which a block target keeps its own state.
Usages data_usages(const PoolConfig& pool);

}  // namespace hapair::agent
