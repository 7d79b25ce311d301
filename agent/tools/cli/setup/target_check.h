// Checks the parameters of hapair's own iSCSI and NVMe resources.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/tools/cli/setup/check_findings.h"

namespace hapair::cli {

void check_targets(const agent::AgentConfig& config, CheckFindings& found);

}  // namespace hapair::cli
