// The forecast for a partner that loses mains power, so that its BMC gives no proof.
#pragma once

#include <optional>

#include "agent/config/agent_config.h"
#include "agent/config/forecast.h"

namespace hapair::agent {

Forecast mains_lost(const AgentConfig& config);
// No lease covers a pool from its release until the nodes have agreed on the next one.
// Empty unless the pair relies on leases.
std::optional<Forecast> handover_lost(const AgentConfig& config);

}  // namespace hapair::agent
