#include "agent/config/forecast_outcomes.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

#include "agent/config/fence_config.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/gate_cover.h"
#include "agent/config/limits.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

std::string channel_names(const AgentConfig& config, bool disks) {
  std::string names;
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    if (network.device.empty() == disks) continue;
    append_item(names, network.title(), " or ");
  }
  return names;
}

// What the fencing rule knows of a silent partner from the configuration alone.
FenceFacts facts_of(const AgentConfig& config, PartnersCcm ccm = PartnersCcm::gone) {
  return {.reason = FenceReason::takeover,
          .takeover_off = !config.takeover.automatic,
          .only_lease_left = device_names(config, ccm).empty()};
}

// A failure that allows a takeover. `known` starts the sentence, and says when the takeover begins.
FailureOutcome taken(const AgentConfig& config, const std::string& known, std::string_view command = "hapair takeover",
                     PartnersCcm ccm = PartnersCcm::gone) {
  const std::string partner = config.pair.partner.text();
  const std::string names = device_names(config, ccm);
  const bool devices = !names.empty();
  const FenceRule rule = first_rule_against(facts_of(config, ccm));
  if (rule == FenceRule::on_hold) {
    return {
        fmt::format("{} takeover is manual because takeover.automatic is false: {}", known,
                    devices ? fmt::format("run {}, which fences it", command)
                            : fmt::format("there is no fence device, so power {} off and run hapair confirm-down {}",
                                          partner, partner)),
        false};
  }
  if (const auto wait = lease_wait(config)) {
    const std::string then = wait_text(config, *wait);
    return {wants_fence(rule)
                ? fmt::format("{} it is fenced by {}, and this node takes over once that is confirmed, or else "
                              "when its lease expires, {}",
                              known, names, then)
                : fmt::format("{} this node takes over when its lease expires, {}", known, then),
            true};
  }
  if (!wants_fence(rule)) {
    return {fmt::format("{} there is no takeover, because {}, and no other fence "
                        "device is configured; verify that it is powered off, then run here: hapair confirm-down {}",
                        known,
                        std::ranges::any_of(config.fencing.devices, preempts_disks)
                            ? "taking its disks does not stop it"
                            : "poison needs its ccmd and a working rail",
                        partner),
            false};
  }
  return {fmt::format("{} it is fenced by {}, and this node takes over once that is confirmed", known, names), true};
}

// Planned moves, by an operator or at a shutdown, can be negotiated over a mailbox disk.
FailureOutcome heard_over(const AgentConfig& config, const std::string& channels, Assurance assures) {
  return {fmt::format(
              "heartbeats continue over {} (interconnect-lost); both nodes keep serving and neither is fenced{}",
              channels, has_mailbox_disk(config) ? "; hapair takeover and giveback still work through the disk" : ""),
          true, assures};
}

std::string who_fences(const PacemakerConfig& pacemaker) {
  if (pacemaker.request_fence)
    return "this node asks Pacemaker to fence it (pacemaker.request_fence); Pacemaker does so";
  if (!pacemaker.look_at_once) return "Pacemaker fences it after Corosync's token timeout";
  return fmt::format(
      "this node forces a Corosync membership check (pacemaker.look_at_once), which drops it within {} "
      "(pacemaker.consensus_ms); Pacemaker then fences it",
      forecast_time(pacemaker.consensus));
}

}  // namespace

FenceRule rule_in_split(const AgentConfig& config) {
  FenceFacts facts = facts_of(config);
  facts.partner_lives = config.arbiter != ArbiterKind::corosync && shows_life_on_disks(config);
  facts.quorum_withholds = config.arbiter == ArbiterKind::corosync;
  return first_rule_against(facts);
}

}  // namespace hapair::agent

namespace hapair::agent::outcomes {

FailureOutcome partner_down(const AgentConfig& config) {
  return taken(config, fmt::format("detected {} after its last heartbeat; after {} of silence",
                                   forecast_time(silent_after(config) + config.takeover.hold),
                                   forecast_time(silence_timeout(config))));
}

FailureOutcome partner_down_in_cluster(const AgentConfig& config) {
  return {fmt::format(
      "detected {} after its last heartbeat. Once a fence device reports its power off, or after {} of "
      "silence, {} and promotes its pools on this node",
      forecast_time(silent_after(config)), forecast_time(silence_timeout(config)), who_fences(config.pacemaker))};
}

FailureOutcome partner_shuts_down(const AgentConfig& config) {
  if (config.hand_over_at_shutdown)
    return {
        "it releases its pools and this node takes over immediately, if its shutdown.hand_over matches this node's"};
  return {fmt::format(
      "it keeps its pools, if its shutdown.hand_over is false as here, and this node waits {} for it to boot",
      forecast_time(config.takeover.reboot_silent))};
}

FailureOutcome daemon_lost_under_lease(const AgentConfig& config) {
  return {
      fmt::format("its pools keep running while it restarts; their leases are not renewed, so within {} {}, and this "
                  "node takes over once that is proven",
                  forecast_time(lease_wait(config).value_or(Duration{})),
                  uses_gate(config) ? "its kernel silences their addresses" : "they stop or its watchdog resets it")};
}

FailureOutcome hapaird_lost(const AgentConfig& config) {
  return taken(config, fmt::format("it has {} to restart; then", forecast_time(config.takeover.agent_silent)),
               "hapair takeover --force", PartnersCcm::answers_alone);
}

FailureOutcome ccmd_lost(const AgentConfig& config) {
  return taken(config, fmt::format("it has {} to restart; then", forecast_time(config.takeover.ccm_silent)),
               "hapair takeover --force", PartnersCcm::gone_alone);
}

FailureOutcome rails_lost(const AgentConfig& config) {
  std::string left = channel_names(config, false);
  if (const std::string disks = channel_names(config, true); !disks.empty()) append_item(left, disks, " or ");
  if (!left.empty()) return heard_over(config, left, Assurance::undisturbed);
  return {
      "this looks like a node failure, because there is no heartbeat network (ccm.networks) or mailbox disk; see "
      "the next entry"};
}

// The replication link fails too, so held writes may still cause a fence.
FailureOutcome all_links_lost(const AgentConfig& config) {
  if (has_mailbox_disk(config)) return heard_over(config, channel_names(config, true), Assurance::no_move);
  if (config.arbiter == ArbiterKind::corosync) {
    const bool devices = !device_names(config).empty();
    return {
        fmt::format("if Corosync's links still work, no pool moves and neither node is fenced; otherwise the node "
                    "without quorum stops its pools when its lease expires, and the node with quorum keeps serving{}",
                    !config.takeover.automatic
                        ? "; run hapair takeover there for the other pools, because takeover.automatic is false"
                    : devices ? " and takes the others over once fencing is confirmed or the lease has expired"
                              : " and takes the others over once the lease has expired"),
        true};
  }
  const FenceRule rule = rule_in_split(config);
  if (!wants_fence(rule) && (rule != FenceRule::partner_lives || device_names(config).empty())) {
    return {"each node sees the other as unreachable and takes no automatic action; both keep serving", false};
  }
  if (rule == FenceRule::partner_lives) {
    return {"each owner shows life on its reserved disks; both nodes keep serving and neither is fenced", true,
            Assurance::no_move};
  }
  return {fmt::format(
              "after {} the node with the shorter delay_ms fences the other. With equal delays {} fences first, and "
              "its partner waits {} longer until the devices have been measured",
              forecast_time(silence_timeout(config)), std::min(config.pair.node.view(), config.pair.partner.view()),
              forecast_time(losers_delay(config))),
          true};
}

FailureOutcome fence_fails(const AgentConfig& config) {
  const std::string partner = config.pair.partner.text();
  if (const auto wait = lease_wait(config); wait && config.takeover.automatic) {
    return {fmt::format("this node takes over when its lease expires, {}", wait_text(config, *wait)), true};
  }
  return {fmt::format("there is no takeover. After {} rounds, {} apart, fencing is retried with backoff until a device "
                      "answers. If you know that {} is powered off, run here: hapair confirm-down {}",
                      config.fencing.attempts, forecast_time(config.fencing.retry), partner, partner),
          false};
}

FailureOutcome isolated(const AgentConfig& config) {
  const bool by_quorum = config.arbiter == ArbiterKind::corosync;
  if (by_quorum && has_mailbox_disk(config)) {
    return {
        fmt::format(
            "heartbeats continue over {}; {} cancels this node's leases through the disk, and both nodes keep serving",
            channel_names(config, true), config.pair.partner.view()),
        true, Assurance::no_move};
  }
  return {fmt::format(
      "it {} when its lease expires, {} after its last {}{}; {}",
      uses_gate(config) ? "silences its pools' addresses" : "stops its pools", forecast_time(config.lease.duration),
      by_quorum ? "successful quorum check" : "read of the disks",
      uses_gate(config)
          ? ""
          : ", and its watchdog resets it if they have not stopped " + forecast_time(config.lease.stop) + " later",
      config.takeover.automatic ? "the partner then takes them over, and keeps them until a giveback"
                                : "run hapair takeover on the partner, because takeover.automatic is false")};
}

FailureOutcome partner_and_mailbox_lost(const AgentConfig& config) {
  const std::string node = config.pair.node.text();
  const std::string partner = config.pair.partner.text();
  FailureOutcome row{
      fmt::format(
          "{} stops its own pools too, {} after its last read of the disks, because it cannot rule out that {} is "
          "taking them over; they restart when the disks are back. If {} is powered off, run here: "
          "hapair confirm-down {}",
          node, forecast_time(config.lease.duration), partner, partner, partner),
      false};
  if (!reads_power(config) || !config.takeover.automatic) return row;
  row.outcome = fmt::format("while a fence device reads {} as off, {} serves all pools; otherwise {}", partner, node,
                            row.outcome);
  row.by_itself = !powers_dead_partner(config);
  if (std::ranges::any_of(config.fencing.devices, [](const auto& device) { return device.action != FenceAction::off; }))
    row.outcome +=
        fmt::format(". Once a fence has switched {} on again, it reads as on even if it cannot boot", partner);
  return row;
}

FailureOutcome stalled(const AgentConfig& config) {
  if (!config.takeover.storage_stalled) {
    return {
        "a warning is logged, if the storage software reports I/O progress; to take over, run hapair takeover "
        "--force or set takeover.storage_stalled_ms",
        false};
  }
  if (config.arbiter == ArbiterKind::corosync && device_names(config, PartnersCcm::answers).empty()) {
    const std::string partner = config.pair.partner.text();
    return {fmt::format("a warning is logged; there is no fence device and {} keeps renewing its Corosync lease, so "
                        "power {} off and run hapair confirm-down {}",
                        partner, partner, partner),
            false};
  }
  return taken(config, fmt::format("after another {}", forecast_time(*config.takeover.storage_stalled)),
               "hapair takeover", PartnersCcm::answers);
}

// Reservations only block the partner's writes.
FailureOutcome storage_fenced(const AgentConfig& config) {
  Duration longest{};
  for (const PoolConfig& pool : config.pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind == ResourceKind::reservation) longest = std::max(longest, resource.monitor_interval);
    }
  }
  return {
      fmt::format("the reserved disks reject its writes. It drops its addresses and stops the pool as soon "
                  "as it runs again, or at its next monitor (every {})",
                  forecast_time(longest))};
}

// What a poisoned partner does, if it is configured like this node.
FailureOutcome poisoned(const AgentConfig& config) {
  const auto device = std::ranges::find_if(config.fencing.devices, is_poison);
  const ccm::PoisonConfig& poison = config.pair.poison;
  const std::string partner = config.pair.partner.text();
  const bool next_level = std::ranges::any_of(config.fencing.devices, [&device](const FenceDeviceConfig& each) {
    return each.level > device->level && !preempts_disks(each);
  });
  const std::string_view reset =
      poison.reset == ccm::PoisonReset::watchdog ? "its watchdog resets it, and this node takes over when it boots"
      : poison.reset == ccm::PoisonReset::sysrq  ? "it resets itself by sysrq, and this node takes over when it boots"
      : next_level                               ? "it reports the failure, and the next fence level follows"
                   : "it reports the failure and fencing is not confirmed, because ccm.poison.reset is \"none\"";
  return {fmt::format("it receives the order over a rail, stops all pools, confirms and keeps running; if its "
                      "hapaird has not done so within {} (ccm.poison.bound_ms), {}. {} needs a connected rail, "
                      "so it does not help if the rails fail or {} has no power",
                      forecast_time(poison.bound), reset, device->name, partner),
          poison.reset != ccm::PoisonReset::none || next_level};
}

}  // namespace hapair::agent::outcomes
