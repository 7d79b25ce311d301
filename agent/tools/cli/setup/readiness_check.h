// Runs the readiness checks of hapaird once, for `hapair check`.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

CheckFindings check_readiness(const agent::AgentConfig& config);

}  // namespace hapair::cli
