// The forecast in `hapair check`: the result of each failure, and the times of a takeover.
#pragma once

#include <string>

#include "agent/config/agent_config.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"

namespace hapair::cli {

std::string forecast_text(const agent::AgentConfig& config, const Style& style);
Json forecast_json(const agent::AgentConfig& config);
// The failures that would need an operator. The text is empty if there are none.
std::string uncovered_text(const agent::AgentConfig& config, const Style& style);
Json uncovered_json(const agent::AgentConfig& config);

}  // namespace hapair::cli
