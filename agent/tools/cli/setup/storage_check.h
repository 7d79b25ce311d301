// The storage checks of `hapair check`: devices that conflict, and write caches that can lose data.
#pragma once

#include <vector>

#include "agent/config/agent_config.h"
#include "agent/storage/tool_reports.h"
#include "agent/tools/cli/setup/check_findings.h"

namespace hapair::cli {

agent::ToolReports ask_tools(const std::vector<agent::ToolQuery>& queries);
CheckFindings check_storage(const agent::AgentConfig& config);

}  // namespace hapair::cli
