#include "agent/config/lease_times.h"

#include <algorithm>

#include "agent/config/gate_cover.h"
#include "agent/config/limits.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::agent {
namespace {

using std::chrono::seconds;

constexpr seconds kShortWatchdog(5);

}  // namespace

LeaseTimes short_lease_times(Duration shortest_timeout) {
  const seconds watchdog = std::max(kShortWatchdog, std::chrono::ceil<seconds>(shortest_timeout));
  return {.watchdog = watchdog, .stop = std::chrono::ceil<seconds>(ccm::earliest_reset_of(watchdog))};
}

std::optional<LeaseGain> lease_gain(const AgentConfig& config, Duration shortest_timeout) {
  const std::optional<Duration> wait = lease_wait(config);
  if (!wait || uses_gate(config)) return std::nullopt;
  const Duration for_pauses =
      std::chrono::floor<seconds>(config.takeover.silence * ccm::kFeedsPerTimeout / (ccm::kFeedsPerTimeout - 1));
  const LeaseTimes times =
      short_lease_times(std::max({shortest_timeout, for_pauses, 2 * config.pair.watchdog->pretimeout,
                                  ccm::kPacesPerWatchdogTimeout * config.pair.pace}));
  AgentConfig shorter = config;
  shorter.pair.watchdog->timeout = times.watchdog;
  shorter.lease.stop = times.stop;
  const Duration shorter_wait = lease_wait(shorter).value_or(*wait);
  if (*wait - shorter_wait < seconds(1)) return std::nullopt;
  return LeaseGain{.times = times, .wait = *wait, .shorter_wait = shorter_wait};
}

}  // namespace hapair::agent
