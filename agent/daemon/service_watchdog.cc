#include "agent/daemon/service_watchdog.h"

#include <systemd/sd-daemon.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "heartbeat/timeout_factor.h"

namespace hapair::agent {
namespace {

// A starved node can run without a delay for some seconds between two stalls.
constexpr Duration kAfterOverload = std::chrono::seconds(30);

Duration timeout_under_load(Duration configured, const EnginePolicy& policy) {
  Duration tolerated = policy.agent_silent;
  if (policy.lease_arbiter != LeaseArbiter::none) tolerated = std::min(tolerated, policy.lease + policy.lease_stop);
  return std::max(configured, std::min(heartbeat::kMaxTimeoutFactor * configured, tolerated * 2 / 3));
}

}  // namespace

Duration configured_service_timeout() {
  std::uint64_t timeout_us = 0;
  if (sd_watchdog_enabled(0, &timeout_us) <= 0) return {};
  return std::chrono::microseconds(timeout_us);
}

void set_service_timeout(Duration timeout) {
  const Duration configured = configured_service_timeout();
  if (configured == Duration{}) return;
  const auto timeout_us = std::max(configured, timeout) / std::chrono::microseconds(1);
  sd_notify(0, ("WATCHDOG_USEC=" + std::to_string(timeout_us)).c_str());
}

std::optional<Duration> ServiceTimeout::update(Instant now, bool overloaded, const EnginePolicy& policy) {
  if (overloaded) longer_until_ = now + kAfterOverload;
  const Duration timeout = now < longer_until_ ? timeout_under_load(configured_, policy) : configured_;
  return std::exchange(current_, timeout) == timeout ? std::nullopt : std::optional(timeout);
}

}  // namespace hapair::agent
