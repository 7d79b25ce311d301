// The forecasts for a loss of mains power, after which a BMC gives no proof.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/config/forecast.h"

namespace hapair::agent {

Forecast mains_lost(const AgentConfig& config);
Forecast both_lose_power(const AgentConfig& config);
Forecast returns_alone(const AgentConfig& config);

}  // namespace hapair::agent
