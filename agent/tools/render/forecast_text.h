// The forecast in `hapair check`: the result of each failure, and the times of a takeover.
#pragma once

#include <optional>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/config/lease_times.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"

namespace hapair::cli {

std::string forecast_text(const agent::AgentConfig& config, const Style& style);
Json forecast_json(const agent::AgentConfig& config);
// Which recommended setup the configuration has, or what it lacks for one.
std::string setup_text(const agent::AgentConfig& config, const Style& style);
Json setup_json(const agent::AgentConfig& config);
// The failures that would need an operator. The text is empty if there are none.
std::string uncovered_text(const agent::AgentConfig& config, const Style& style);
Json uncovered_json(const agent::AgentConfig& config);
// Empty, or null, if shorter times would gain nothing.
std::string lease_gain_text(const std::optional<agent::LeaseGain>& gain, const Style& style);
Json lease_gain_json(const std::optional<agent::LeaseGain>& gain);

}  // namespace hapair::cli
