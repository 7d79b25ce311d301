#include "agent/config/takeover_timeline.h"

#include <fmt/core.h>

#include "agent/config/fence_config.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/gate_cover.h"
#include "agent/config/limits.h"
#include "agent/config/reservation_config.h"
#include "agent/core/arbiter/lease.h"
#include "agent/types/drbd/drbd_config.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::agent {
namespace {

std::string guard_text(const AgentConfig& config) {
  if (uses_gate(config)) return "after which its kernel silences its addresses";
  const Duration timeout = config.pair.watchdog->timeout;
  const bool has_witness = config.arbiter == ArbiterKind::mailbox && has_drbd_pool(config.pools);
  return fmt::format("the watchdog's reset time ({}{}), the part of lease.stop_ms that does not overlap with that ({})",
                     forecast_time(ccm::reset_bound_of(timeout)),
                     has_witness ? ", because " + gate_bypass(config.pools) : "",
                     forecast_time(lease_grace(config.lease.stop, timeout)));
}

bool wins_ties(const AgentConfig& config) { return config.pair.node.view() < config.pair.partner.view(); }

Duration all_fence_rounds(const AgentConfig& config) {
  Duration round{};
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    if (is_poison(device)) {
      // A dead partner's rails disconnect when the first read times out.
      round += device.delay + config.pair.operation_deadline;
      continue;
    }
    round += device.delay + (preempts_disks(device) ? 2 : 3) * device.timeout;  // status, off, status
  }
  return config.fencing.attempts * round + (config.fencing.attempts - 1) * config.fencing.retry;
}

// In the worst case, the resources start in sequence.
Duration longest_start(const PoolConfig& pool) {
  Duration start{};
  for (const ResourceConfig& resource : pool.resources) start += resource.start_timeout;
  return start;
}

// Adds every possible proof that the partner has stopped.
void add_proofs(const AgentConfig& config, std::vector<TimelineStep>& steps) {
  steps.push_back(
      {"without proof: it stays silent for takeover.silence_ms", silence_timeout(config) - config.takeover.hold});
  const std::string devices = device_names(config);
  const auto wait = lease_wait(config);
  if (!devices.empty()) {
    const int rounds = config.fencing.attempts;
    const bool skips_turn = has_mailbox_disk(config) || shows_life_on_disks(config);
    const Duration delay = split_times(config.fencing).delay;
    if (!skips_turn && (!wins_ties(config) || delay > Duration{}) && losers_delay(config) > delay) {
      steps.push_back({"without proof: the tie-break delay, unless the partner has a longer delay_ms",
                       losers_delay(config) - delay});
    }
    steps.push_back({fmt::format("{} confirms the fence (retried with backoff after {} rounds)", devices, rounds),
                     all_fence_rounds(config)});
  }
  if (wait) {
    // Fencing and the wait for the lease run in parallel, and the first proof counts.
    const bool quorum = config.arbiter == ArbiterKind::corosync;
    steps.push_back({fmt::format("{}{}", devices.empty() ? "" : "or, without fencing: ",
                                 quorum ? "Corosync forms a ring with quorum and without it"
                                        : "during the silence, this node claims its lease on the mailbox disks"),
                     quorum ? std::nullopt : std::optional(kClaimRests)});
    steps.push_back(
        {fmt::format("{}its lease expires: lease.duration_ms ({}), {}, and 1 % for clock drift{}",
                     devices.empty() ? "" : "and ", forecast_time(config.lease.duration), guard_text(config),
                     quorum ? "; plus up to 5.2 x quorum.device.timeout if there is a quorum device" : ""),
         wait});
  }
  if (devices.empty() && !wait) {
    steps.push_back({"an operator confirms that it is down", std::nullopt});
  }
}

}  // namespace

std::vector<TimelineStep> takeover_timeline(const AgentConfig& given) {
  const AgentConfig config = with_usable_devices(given);
  std::vector<TimelineStep> steps;
  steps.push_back({"heartbeats time out on every link: unreachable", silent_after(config)});
  const bool by_cluster = config.arbiter == ArbiterKind::pacemaker;
  if (by_cluster) {
    steps.push_back({"Pacemaker fences it and promotes the clone here", std::nullopt});
  } else {
    steps.push_back({"it stays unreachable for takeover.hold_ms", config.takeover.hold});
  }
  steps.push_back({"this node writes its claim to disk", std::nullopt});
  if (!by_cluster) add_proofs(config, steps);  // a promotion is the proof
  Duration longest{};
  std::string which;
  for (const PoolConfig& pool : config.pools) {
    if (const Duration start = longest_start(pool); start > longest) {
      longest = start;
      which = pool.name.text();
    }
  }
  steps.push_back({fmt::format("the resources start (limited by their timeouts, {})", which), longest});
  return steps;
}

// A lease expires even if no fence device answers.
LongestTakeover longest_takeover(const AgentConfig& given, const PoolConfig& pool) {
  const AgentConfig config = with_usable_devices(given);
  LongestTakeover longest{silent_after(config) + longest_start(pool)};
  if (config.arbiter == ArbiterKind::pacemaker) return {longest.time, "Pacemaker's fence"};
  longest.time += silence_timeout(config);
  if (const auto wait = lease_wait(config)) {
    longest.time += *wait;
    if (config.arbiter == ArbiterKind::corosync) longest.unknown = "Corosync's new quorum";
  } else if (!device_names(config).empty()) {
    longest.time += losers_delay(config) + all_fence_rounds(config);
  } else {
    longest.unknown = "an operator's confirmation";
  }
  if (!config.takeover.automatic) longest.unknown = "an operator's command";
  return longest;
}

}  // namespace hapair::agent
