// Hashes by which the nodes compare their configurations. shared_config_hash() must match the oldest partner's.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

// A hash of what both nodes must agree on: the pair, its nodes and their cluster names, and each pool's name, home and
// resources (names, types, parameters and order). Times and paths are excluded. It detects mistakes, but is not
// cryptographic.
std::uint64_t shared_config_hash(const AgentConfig& config);

// Hashes one pool's name, home and resources. 16 bits suffice, because it only identifies which pool differs.
std::uint16_t pool_digest(const PoolConfig& pool);
// A hash that changes when the pool gains or loses a disk or an address. For an unknown agent, it covers all
// parameters, because any of them may name one.
std::uint16_t usage_digest(const PoolConfig& pool);
// The same two hashes, not shortened.
FullDigests full_digests(const PoolConfig& pool);
// Hashes a set of names into `bits` bits. Never 0.
std::uint32_t names_digest(const std::set<std::string>& names, unsigned bits);
// A hash of a resource's type and parameters.
std::uint64_t definition_hash(const ResourceConfig& resource);

}  // namespace hapair::agent
