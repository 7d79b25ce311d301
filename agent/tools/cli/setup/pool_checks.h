// The checks of `hapair check` that apply to the resources of every type. They start and stop nothing.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

// Compares the resources with their agents and units.
CheckFindings check_resources(const agent::AgentConfig& config);
// Runs the readiness checks of hapaird once.
CheckFindings check_readiness(const agent::AgentConfig& config);
// Finds devices that conflict, and write caches that can lose data.
CheckFindings check_storage(const agent::AgentConfig& config);

}  // namespace hapair::cli
