// Whether the packet gate can stand in for the watchdog (agent/core/lease/lease_basis.h).
#pragma once

#include <string>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// Why a pool could go on behind a closed gate, as in "pool-a is not on DRBD". Empty if none could.
std::string gate_bypass(const PoolConfig& pool);
std::string gate_bypass(const PoolList& pools);
bool uses_gate(const AgentConfig& config);
// The pool's service addresses.
std::vector<std::string> gated_addresses(const PoolConfig& pool);

}  // namespace hapair::agent
