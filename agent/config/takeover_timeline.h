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

struct LongestTakeover {
  Duration time{};
  std::string unknown{};  // what takes a further time that the configuration does not limit

  [[nodiscard]] std::int64_t seconds() const { return std::chrono::ceil<std::chrono::seconds>(time).count(); }
  // A client needs some time to notice that the pool is back.
  [[nodiscard]] std::int64_t client_timeout_s() const { return seconds() + 30; }
};
// From a node's failure until the pool is served again, if every step uses up its timeout. It holds for either node,
// provided that both have these settings.
LongestTakeover longest_takeover(const AgentConfig& given, const PoolConfig& pool);

}  // namespace hapair::agent
