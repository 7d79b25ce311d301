// The storage checks of `hapair check`: devices that conflict, and write caches that can lose data.
#pragma once

#include <vector>

#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

CheckFindings check_storage(const agent::AgentConfig& config);

}  // namespace hapair::cli
