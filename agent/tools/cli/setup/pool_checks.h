// The checks of `hapair check` that apply to the resources of every type. They start and stop nothing.
#pragma once

#include "agent/config/agent_config.h"
#include "agent/storage/tool_reports.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

// Compares the resources with their agents and units. `validates`: also runs validate-all, which can only warn.
CheckFindings check_resources(const agent::AgentConfig& config, bool validates);
// Runs the readiness checks of hapaird once.
CheckFindings check_readiness(const agent::AgentConfig& config);
// Finds write caches that can lose data, and disks that a running target could not open.
CheckFindings check_storage(const agent::AgentConfig& config, const agent::ToolReports& reports);
// The pools that hapaird serves here, as it has them.
agent::PoolList served_pools(const agent::AgentConfig& config);

}  // namespace hapair::cli
