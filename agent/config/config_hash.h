// Hashes by which the nodes compare their configurations. shared_config_hash() must match the first release's.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// A hash over what both nodes must agree on: the pair, its two nodes and what the cluster calls them, and each pool's
// name, home and resources with names, types, parameters and order. Not the times and paths of one node. It tells
// different configurations apart; it proves nothing against someone who wants two to look alike.
std::uint64_t shared_config_hash(const AgentConfig& config);

// The same for one pool. It is short, because it only says which pool differs.
std::uint16_t pool_digest(const PoolConfig& pool);
// Of a set of names, in so many bits. Never 0.
std::uint32_t names_digest(const std::set<std::string>& names, unsigned bits);
// Of a resource's type and parameters.
std::uint64_t definition_hash(const ResourceConfig& resource);

}  // namespace hapair::agent
