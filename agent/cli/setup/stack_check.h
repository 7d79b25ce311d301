// Checks what NFS, iSCSI, NVMe, LVM and ZFS resources need beyond their agents' metadata.
#pragma once

#include "agent/cli/setup/check_findings.h"
#include "agent/config/agent_config.h"

namespace hapair::cli {

CheckFindings check_stacks(const agent::AgentConfig& config);

}  // namespace hapair::cli
