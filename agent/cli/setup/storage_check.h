// The part of `hapair check` that looks at what the pools' names lead to: conflicts, and caches that can lose writes.
#pragma once

#include <vector>

#include "agent/cli/setup/check_findings.h"
#include "agent/config/agent_config.h"
#include "agent/storage/tool_reports.h"

namespace hapair::cli {

agent::ToolReports ask_tools(const std::vector<agent::ToolQuery>& queries);
CheckFindings check_storage(const agent::AgentConfig& config);

}  // namespace hapair::cli
