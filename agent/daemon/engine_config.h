#pragma once

#include <cstdint>

#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"

namespace hapair::agent {

EngineConfig engine_config(const AgentConfig& config, std::uint64_t run_id = 0, std::uint64_t first_decision = 0);

}  // namespace hapair::agent
