#include "agent/config/limits.h"

#include <algorithm>

#include "agent/config/gate_cover.h"
#include "agent/core/arbiter/lease.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::agent {

heartbeat::WatchLimits watch_limits(const AgentConfig& config) {
  heartbeat::WatchLimits limits{.pace = config.pair.pace,
                                .floor = config.heartbeat.floor,
                                .agent_floor = config.heartbeat.agent_floor,
                                .ceiling = config.heartbeat.ceiling,
                                .phase_bounds = config.heartbeat.phase_bounds};
  for (std::size_t i = 0; i < config.pair.rails.size(); ++i) limits.rail_names.at(i) = config.pair.rails[i].name.text();
  for (std::size_t i = 0; i < config.pair.networks.size(); ++i) {
    limits.network_paces.at(i) = config.pair.networks[i].pace;
    // A heartbeat on a disk arrives late: one interval until it is read, and another for the disk's latency.
    if (!config.pair.networks[i].device.empty()) limits.network_lags.at(i) = 2 * config.pair.networks[i].pace;
    limits.network_names.at(i) = config.pair.networks[i].title();
  }
  return limits;
}

Duration beats_end(const AgentConfig& config) {
  const heartbeat::WatchLimits limits = watch_limits(config);
  Duration ceiling = limits.ceiling;
  for (std::size_t i = 0; i < limits.network_paces.size(); ++i) {
    ceiling = std::max(ceiling, heartbeat::network_ceiling(limits, i) + limits.network_lags.at(i));
  }
  return ceiling + config.pair.operation_deadline + 2 * config.pair.pace;
}

Duration silent_after(const AgentConfig& config) {
  const heartbeat::WatchLimits limits = watch_limits(config);
  Duration silent = limits.floor;
  for (std::size_t i = 0; i < config.pair.networks.size(); ++i) {
    silent = std::max(silent, heartbeat::network_floor(limits, i) + limits.network_lags.at(i));
  }
  return silent + config.pair.pace;
}

std::optional<Duration> lease_wait(const AgentConfig& config) {
  const bool leases = config.arbiter == ArbiterKind::mailbox || config.arbiter == ArbiterKind::corosync;
  if (uses_gate(config)) return expiry_wait(std::chrono::ceil<std::chrono::milliseconds>(config.lease.duration));
  if (!leases || !config.pair.watchdog) return std::nullopt;
  const Duration timeout = config.pair.watchdog->timeout;
  const Duration over = config.lease.duration + lease_grace(config.lease.stop, timeout) + ccm::reset_bound_of(timeout);
  return expiry_wait(std::chrono::ceil<std::chrono::milliseconds>(over));
}

Tolerance tolerance(const AgentConfig& config) {
  using std::chrono::milliseconds;
  Duration limit = std::max(config.takeover.silence, config.takeover.hold);
  std::string_view key = config.takeover.silence >= config.takeover.hold ? "takeover.silence_ms" : "takeover.hold_ms";
  const auto at_most = [&](Duration other, std::string_view other_key) {
    if (other >= limit) return;
    limit = other;
    key = other_key;
  };
  if (lease_wait(config)) {
    const Duration lease = config.lease.duration;
    // Corosync needs time to form a new ring after the disturbance.
    at_most(lease - (config.arbiter == ArbiterKind::mailbox ? renewal_interval(lease) : lease / 2),
            "lease.duration_ms");
  }
  // After an outage, UDP heartbeats resume at once. A rail waits for a TCP retransmission or a new connection.
  const bool udp =
      std::ranges::any_of(config.pair.networks, [](const auto& network) { return network.device.empty(); });
  const Duration resume = std::max<Duration>(silent_after(config), milliseconds(100));
  const Duration link_outage = limit - resume - (udp ? Duration{} : milliseconds(700));
  if (config.pair.watchdog) at_most(ccm::earliest_reset_of(config.pair.watchdog->timeout), "ccm.watchdog.timeout_ms");
  return {std::max(limit - resume, Duration{}), std::max(link_outage, Duration{}), key};
}

}  // namespace hapair::agent
