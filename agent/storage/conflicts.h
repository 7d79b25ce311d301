// Finds disks, volume groups, mount points, addresses and namespaces that two pools, or a pool and a mailbox disk, both
// use, under any names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/usage.h"
#include "agent/core/model/model.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

struct Conflict {
  struct User {
    std::optional<ResourceId> resource;  // nothing for a mailbox disk
    Usage usage;
  };
  User earlier;             // the first of the two in the configuration; mailbox disks come before all pools
  User later;               // always a resource
  bool node_local = false;  // the conflict matters only while one node has both pools
  std::string text;         // a sentence with the remedy
};

// Returns the conflicts in the order of the configuration.
std::vector<Conflict> find_conflicts(const AgentConfig& config, const MemberDisks& members = {});

// Everything that `pool` uses and that only one node may have, including the definitions of its resources.
Locations pair_wide_locations(const PoolConfig& pool, Resolver& resolver);

}  // namespace hapair::agent
