// Predicts the result of each failure with this configuration, and the duration of each takeover step.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/failure_kind.h"
#include "ccm/base/time.h"

namespace hapair::agent {

struct Forecast {
  FailureKind kind;
  std::string failure;  // "beta is down or hung"
  std::string outcome;
  bool by_itself = true;  // false: an operator must act
};
std::vector<Forecast> forecast(const AgentConfig& given);

struct TimelineStep {
  std::string what;
  std::optional<Duration> at_most;  // empty: it depends on the device or the resources, as `what` says
};
// The takeover from a dead partner, for the slowest pool.
std::vector<TimelineStep> takeover_timeline(const AgentConfig& given);

}  // namespace hapair::agent
