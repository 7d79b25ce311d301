// Predicts the duration of each step of a takeover.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct TimelineStep {
  std::string what;
  std::optional<Duration> at_most;  // empty: it depends on the device or the resources, as `what` says
};
// The takeover from a dead partner, for the slowest pool.
std::vector<TimelineStep> takeover_timeline(const AgentConfig& given);

}  // namespace hapair::agent
