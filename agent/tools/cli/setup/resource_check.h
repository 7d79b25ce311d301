// Checks the resources against their agents and units for `hapair check`. It starts and stops nothing.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

CheckFindings check_resources(const agent::AgentConfig& config);

}  // namespace hapair::cli
