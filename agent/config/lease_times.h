// The short times for leases that `hapair init` writes, and what a configuration would gain from them.
#pragma once

#include <chrono>
#include <optional>

#include "agent/config/agent_config.h"

namespace hapair::agent {

struct LeaseTimes {
  std::chrono::seconds watchdog;  // ccm.watchdog.timeout_ms
  std::chrono::seconds stop;      // lease.stop_ms
};

// The watchdog outlasts a pause of 3 s, and the stop takes about the time in which it counts down. `shortest_timeout`
// is the least that its driver grants, or zero if that is unknown.
LeaseTimes short_lease_times(Duration shortest_timeout);

struct LeaseGain {
  LeaseTimes times;
  Duration wait;  // lease_wait() as configured
  Duration shorter_wait;
};
// Empty without leases, or if the gain is less than a second. The times keep the configured tolerance for pauses.
std::optional<LeaseGain> lease_gain(const AgentConfig& config, Duration shortest_timeout);

}  // namespace hapair::agent
