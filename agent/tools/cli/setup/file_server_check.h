// Checks the exports, shares and client lists of the NFS and SMB servers.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/tools/cli/setup/check_findings.h"

namespace hapair::cli {

CheckFindings check_file_servers(const agent::AgentConfig& config);

}  // namespace hapair::cli
