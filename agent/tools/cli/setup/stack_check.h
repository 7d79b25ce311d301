// Checks what NFS, iSCSI, NVMe, LVM and ZFS resources need beyond their agents' metadata.
#pragma once

#include <set>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/tools/cli/setup/check_findings.h"

namespace hapair::cli {

CheckFindings check_stacks(const agent::AgentConfig& config);
// The Debian packages that the pools need, and that this node lacks.
std::set<std::string> missing_packages(const agent::AgentConfig& config);

}  // namespace hapair::cli
