// This node's hardware and firmware, for the acceptance report. It has no serial number, address or secret.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

// Maps each device to a line of text.
cli::Json inventory_of(const agent::AgentConfig& config);

}  // namespace hapair::drills
