#include "agent/config/forecast.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "agent/config/fence_config.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/forecast_mains.h"
#include "agent/config/limits.h"
#include "agent/config/reservation_config.h"
#include "agent/core/arbiter/lease.h"
#include "agent/core/fencing/fence_rule.h"
#include "agent/types/drbd/drbd_config.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// Planned moves, by an operator or at a shutdown, can be negotiated over a mailbox disk.
constexpr std::string_view kMovesOverTheDisk = "; hapair takeover and giveback still work through the disk";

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

// Both nodes are healthy, and Corosync still has its links.
FenceRule rule_in_split(const AgentConfig& config) {
  FenceFacts facts = facts_of(config);
  facts.partner_lives = config.arbiter != ArbiterKind::corosync && shows_life_on_disks(config);
  facts.quorum_withholds = config.arbiter == ArbiterKind::corosync;
  return first_rule_against(facts);
}

// The forecast for a failure that allows a takeover. `known` starts the sentence, and says when the takeover begins.
Forecast taken(const AgentConfig& config, FailureKind kind, std::string failure, const std::string& known,
               std::string_view command = "hapair takeover", PartnersCcm ccm = PartnersCcm::gone) {
  const std::string partner = config.pair.partner.text();
  const std::string names = device_names(config, ccm);
  const bool devices = !names.empty();
  const FenceRule rule = first_rule_against(facts_of(config, ccm));
  if (rule == FenceRule::on_hold) {
    return {
        kind, std::move(failure),
        fmt::format("{} takeover is manual because takeover.automatic is false: {}", known,
                    devices ? fmt::format("run {}, which fences it", command)
                            : fmt::format("there is no fence device, so power {} off and run hapair confirm-down {}",
                                          partner, partner)),
        false};
  }
  if (const auto wait = lease_wait(config)) {
    const std::string then = wait_text(config, *wait);
    return {kind, std::move(failure),
            wants_fence(rule)
                ? fmt::format("{} it is fenced by {}, and this node takes over once that is confirmed, or else "
                              "when its lease expires, {}",
                              known, names, then)
                : fmt::format("{} this node takes over when its lease expires, {}", known, then),
            true};
  }
  if (!wants_fence(rule)) {
    return {kind, std::move(failure),
            fmt::format("{} there is no takeover, because {}, and no other fence "
                        "device is configured; verify that it is powered off, then run here: hapair confirm-down {}",
                        known,
                        std::ranges::any_of(config.fencing.devices, preempts_disks)
                            ? "taking its disks does not stop it"
                            : "poison needs its ccmd and a working rail",
                        partner),
            false};
  }
  return {kind, std::move(failure),
          fmt::format("{} it is fenced by {}, and this node takes over once that is confirmed", known, names), true};
}

Forecast links_lost(const AgentConfig& config) {
  const std::string networks = channel_names(config, false);
  const std::string disks = channel_names(config, true);
  const std::string left = networks.empty() ? disks : disks.empty() ? networks : networks + " or " + disks;
  if (!left.empty()) {
    return {
        FailureKind::rails_lost, "all rails fail while both nodes are healthy",
        fmt::format("heartbeats continue over {} (interconnect-lost); both nodes keep serving and neither is fenced{}",
                    left, has_mailbox_disk(config) ? kMovesOverTheDisk : ""),
        true};
  }
  return {FailureKind::rails_lost, "all rails fail while both nodes are healthy",
          "this looks like a node failure, because there is no heartbeat network (ccm.networks) or mailbox disk; see "
          "the next entry",
          true};
}

Forecast all_links_lost(const AgentConfig& config) {
  const std::string failure = "all rails and networks fail while both nodes are healthy";
  if (has_mailbox_disk(config)) {
    return {
        FailureKind::all_links_lost, failure,
        fmt::format("heartbeats continue over {} (interconnect-lost); both nodes keep serving and neither is fenced{}",
                    channel_names(config, true), kMovesOverTheDisk),
        true};
  }
  if (config.arbiter == ArbiterKind::corosync) {
    const bool devices = !device_names(config).empty();
    return {
        FailureKind::all_links_lost, failure,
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
    return {FailureKind::all_links_lost, failure,
            "each node sees the other as unreachable and takes no automatic action; both keep serving", false};
  }
  if (rule == FenceRule::partner_lives) {
    return {FailureKind::all_links_lost, failure,
            "each owner shows life on its reserved disks; both nodes keep serving and neither is fenced", true};
  }
  return {FailureKind::all_links_lost, failure,
          fmt::format(
              "after {} the node with the shorter delay_ms fences the other. With equal delays {} fences first, and "
              "its partner waits {} longer until the devices have been measured",
              forecast_time(silence_timeout(config)), std::min(config.pair.node.view(), config.pair.partner.view()),
              forecast_time(losers_delay(config))),
          true};
}

Forecast fence_fails(const AgentConfig& config) {
  const std::string partner = config.pair.partner.text();
  if (const auto wait = lease_wait(config); wait && config.takeover.automatic) {
    return {FailureKind::fence_device_lost, fmt::format("{} is down, and no fence device answers", partner),
            fmt::format("this node takes over when its lease expires, {}", wait_text(config, *wait)), true};
  }
  return {FailureKind::fence_device_lost, fmt::format("{} is down, and no fence device answers", partner),
          fmt::format("there is no takeover. After {} rounds, {} apart, fencing is retried with backoff until a device "
                      "answers. If you know that {} is powered off, run here: hapair confirm-down {}",
                      config.fencing.attempts, forecast_time(config.fencing.retry), partner, partner),
          false};
}

// What happens to the pools of a node that stopped them because it saw neither its partner nor the arbiter.
std::string_view served_then(const AgentConfig& config) {
  return config.takeover.automatic ? "the partner then takes them over, and keeps them until a giveback"
                                   : "run hapair takeover on the partner, because takeover.automatic is false";
}

void add_quorum_lost(const AgentConfig& config, std::vector<Forecast>& all) {
  const std::string node = config.pair.node.text();
  const std::string partner = config.pair.partner.text();
  all.push_back(
      {FailureKind::quorum_unsafe, "Corosync uses two_node, or has only two votes (no quorum device or third node)",
       "leases are disabled, because in a split both nodes or neither would have quorum; hapair status reports this",
       false});
  all.push_back({FailureKind::corosync_stopped, "Corosync stops on one node while hapair's links work",
                 "the partner cancels that node's leases and it keeps serving; takeover by lease expiry is unavailable "
                 "until Corosync is back",
                 true});
  all.push_back({FailureKind::quorum_device_lost, "the quorum device fails while both nodes are healthy",
                 "both nodes keep quorum, and hapair status reports it. If a node then fails, the survivor loses "
                 "quorum: it does not fence, its pools stop when their leases expire, and an operator is needed",
                 true});
  const std::string cut = fmt::format("{} loses contact with {} and with Corosync's other votes", node, partner);
  if (has_mailbox_disk(config)) {
    all.push_back(
        {FailureKind::isolated, cut,
         fmt::format(
             "heartbeats continue over {}; {} cancels this node's leases through the disk, and both nodes keep serving",
             channel_names(config, true), partner),
         true});
    return;
  }
  all.push_back(
      {FailureKind::isolated, cut,
       fmt::format("it stops its pools when its lease expires, {} after its last successful quorum check, "
                   "and its watchdog resets it if they have not stopped {} later; {}",
                   forecast_time(config.lease.duration), forecast_time(config.lease.stop), served_then(config)),
       true});
}

Forecast partner_and_mailbox_lost(const AgentConfig& config) {
  const std::string node = config.pair.node.text();
  const std::string partner = config.pair.partner.text();
  Forecast row{
      FailureKind::partner_and_mailbox_lost, fmt::format("{} is down, and the mailbox disks fail too", partner),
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

void add_mailbox_lost(const AgentConfig& config, std::vector<Forecast>& all) {
  const std::string node = config.pair.node.text();
  const std::string partner = config.pair.partner.text();
  if (deciding_disks(config.pair).size() == 3) {
    all.push_back({FailureKind::mailbox_minority_lost, "one of the three mailbox disks fails",
                   "hapair status reports it; service and failover are not affected", true});
  }
  all.push_back({FailureKind::mailbox_lost,
                 deciding_disks(config.pair).size() == 3 ? "two of the mailbox disks fail" : "the mailbox disk fails",
                 "the nodes cancel each other's leases and keep serving; takeover by lease expiry is unavailable until "
                 "the disks are back",
                 true});
  all.push_back(
      {FailureKind::isolated, fmt::format("{} loses contact with {} and with the mailbox disks", node, partner),
       fmt::format("it stops its pools when its lease expires, {} after its last read of the disks, and its "
                   "watchdog resets it if they have not stopped {} later; {}",
                   forecast_time(config.lease.duration), forecast_time(config.lease.stop), served_then(config)),
       true});
  all.push_back(partner_and_mailbox_lost(config));
}

Forecast stalled(const AgentConfig& config) {
  const std::string failure =
      fmt::format("{}'s storage stalls while the node is otherwise healthy", config.pair.partner.view());
  if (!config.takeover.storage_stalled) {
    return {FailureKind::storage_stalled, failure,
            "a warning is logged, if the storage software reports I/O progress; to take over, run hapair takeover "
            "--force or set takeover.storage_stalled_ms",
            false};
  }
  if (config.arbiter == ArbiterKind::corosync && device_names(config, PartnersCcm::answers).empty()) {
    const std::string partner = config.pair.partner.text();
    return {FailureKind::storage_stalled, failure,
            fmt::format("a warning is logged; there is no fence device and {} keeps renewing its Corosync lease, so "
                        "power {} off and run hapair confirm-down {}",
                        partner, partner, partner),
            false};
  }
  return taken(config, FailureKind::storage_stalled, failure,
               fmt::format("after another {}", forecast_time(*config.takeover.storage_stalled)), "hapair takeover",
               PartnersCcm::answers);
}

// The forecast for a partner that was fenced by reservations, which only block its writes.
std::optional<Forecast> storage_fenced(const AgentConfig& config) {
  const auto device = std::ranges::find_if(config.fencing.devices, preempts_disks);
  if (device == config.fencing.devices.end()) return std::nullopt;
  Duration longest{};
  for (const PoolConfig& pool : config.pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind == ResourceKind::reservation) longest = std::max(longest, resource.monitor_interval);
    }
  }
  const std::string partner = config.pair.partner.text();
  return Forecast{FailureKind::storage_fenced,
                  fmt::format("{} is still running after being fenced by {}", partner, device->name),
                  fmt::format("the reserved disks reject its writes. It drops its addresses and stops the pool as soon "
                              "as it runs again, or at its next monitor (every {})",
                              forecast_time(longest)),
                  true};
}

// What a poisoned partner does, if it is configured like this node.
std::optional<Forecast> poisoned(const AgentConfig& config) {
  const auto device = std::ranges::find_if(config.fencing.devices, is_poison);
  if (device == config.fencing.devices.end()) return std::nullopt;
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
  return Forecast{FailureKind::poisoned,
                  fmt::format("{} is still running after being fenced by {}", partner, device->name),
                  fmt::format("it receives the order over a rail, stops all pools, confirms and keeps running; if its "
                              "hapaird has not done so within {} (ccm.poison.bound_ms), {}. {} needs a connected rail, "
                              "so it does not help if the rails fail or {} has no power",
                              forecast_time(poison.bound), reset, device->name, partner),
                  poison.reset != ccm::PoisonReset::none || next_level};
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

std::vector<Forecast> under_pacemaker(const AgentConfig& config) {
  const std::string partner = config.pair.partner.text();
  const std::string known = forecast_time(silent_after(config));
  return {
      {FailureKind::partner_down, partner + " is down or hung",
       fmt::format("detected {} after its last heartbeat. Once a fence device reports its power off, or after {} of "
                   "silence, {} and promotes its pools on this node",
                   known, forecast_time(silence_timeout(config)), who_fences(config.pacemaker)),
       true},
      {FailureKind::partner_reboots, partner + " reboots, panics or is reset",
       "as above: Pacemaker fences it, or sees it leave the cluster", true},
      {FailureKind::partner_shuts_down, partner + " shuts down cleanly",
       "Pacemaker demotes the clones there, and promotes them here", true},
      {FailureKind::daemon_lost, partner + "'s hapaird crashes or hangs while its pools keep running",
       fmt::format("the clone's monitor fails there and the stop cannot be confirmed, so Pacemaker fences {}", partner),
       true},
      {FailureKind::all_links_lost, "all of hapair's links fail while Corosync's links work",
       config.pacemaker.request_fence
           ? fmt::format("this node has {} fenced, although Pacemaker still sees it (pacemaker.request_fence)", partner)
           : "no pool moves automatically; promotions by Pacemaker are still carried out",
       !config.pacemaker.request_fence},
      {FailureKind::promotion_conflict, fmt::format("Pacemaker promotes a pool here that {} still holds", partner),
       fmt::format("this node does not start it until it is demoted on {} or that node is gone", partner), false},
      {FailureKind::no_promotion, "Pacemaker promotes no clone",
       "no pool is served, because hapair starts pools only on promotion", false},
  };
}

bool leaves_off(const FenceDeviceConfig& device) { return switches_power(device) && device.action == FenceAction::off; }

// Without a witness, only a loss of power or a reboot ends the partner's copy.
void add_replication(const AgentConfig& config, std::vector<Forecast>& all) {
  const std::string partner = config.pair.partner.text();
  const bool witness = config.arbiter == ArbiterKind::mailbox && lease_wait(config);
  const bool shows_life = has_mailbox_disk(config) || std::ranges::any_of(config.pools, is_reserved) ||
                          config.arbiter == ArbiterKind::corosync;
  const bool by_outlet = config.takeover.automatic && std::ranges::any_of(config.fencing.devices, names_outlet);
  const bool only_drbd =
      std::ranges::all_of(config.pools, [](const PoolConfig& pool) { return drbd_of(pool).has_value(); });
  for (Forecast& row : all) {
    if (row.kind == FailureKind::mains_lost && row.by_itself && !witness && !by_outlet) {
      row.outcome += ". Writes to a pool on DRBD wait for hapair confirm-down " + partner;
      row.by_itself = !only_drbd;
    }
    if (row.kind == FailureKind::all_links_lost && shows_life && !witness) row.by_itself = false;
    if (!witness && (row.kind == FailureKind::rails_lost || row.kind == FailureKind::all_links_lost))
      row.outcome += ". If replication fails too while the partner shows life, writes to pools on DRBD wait";
    if (row.kind == FailureKind::all_links_lost && wants_fence(rule_in_split(config)))
      row.outcome += ". A node with an outdated copy does not fence";
    if (row.kind == FailureKind::returns_alone && !witness) row.by_itself = false;
    if (row.kind == FailureKind::fence_device_lost && !witness && std::exchange(row.by_itself, false))
      row.outcome += ". Writes to a pool on DRBD wait for a device, or for hapair confirm-down " + partner;
    if (row.kind == FailureKind::partner_and_mailbox_lost) {
      row.outcome += ". A pool on DRBD waits for the witness";
      row.by_itself = false;
    }
    if (!witness && (row.kind == FailureKind::both_lose_power || row.kind == FailureKind::returns_alone))
      row.outcome += ". A pool on DRBD also waits for the other copy, unless this one is known to be newer";
  }
  const bool other_way = config.pair.rails.size() > 1 || witness;
  all.push_back({FailureKind::replication_lost, "the replication link of a pool on DRBD fails",
                 other_way ? "the standby marks its copy as outdated, writes go on, and neither node is fenced"
                           : "if that is also the only rail, writes wait until it is repaired or a node is off",
                 other_way});
  all.push_back({FailureKind::standby_copy_lost,
                 partner + " loses mains power, and its BMC with it, while a pool is on DRBD",
                 witness     ? "writes go on as soon as DRBD has noticed, and the witness has chosen this node's copy"
                 : by_outlet ? "writes wait until its outlet is switched off"
                             : "writes wait until you run here: hapair confirm-down " + partner,
                 witness || by_outlet});
}

}  // namespace

std::vector<Forecast> forecast(const AgentConfig& given) {
  const AgentConfig config = with_usable_devices(given);
  if (config.arbiter == ArbiterKind::pacemaker) return under_pacemaker(config);
  const std::string partner = config.pair.partner.text();
  const TakeoverConfig& takeover = config.takeover;
  std::vector<Forecast> all;
  all.push_back(
      taken(config, FailureKind::partner_down, partner + " is down or hung",
            fmt::format("detected {} after its last heartbeat; after {} of silence",
                        forecast_time(silent_after(config) + takeover.hold), forecast_time(silence_timeout(config)))));
  if (takeover.automatic && reads_power(config)) {
    all.push_back({FailureKind::partner_powered_off, partner + " is powered off",
                   "takeover starts at once if every device of one level is verified and reports power off", true});
  }
  all.push_back(mains_lost(config));
  if (!device_names(config).empty()) all.push_back(fence_fails(config));
  if (std::ranges::any_of(config.fencing.devices, leaves_off)) {
    all.push_back({FailureKind::stays_off, partner + " hangs or panics, and is switched off",
                   "it stays off, and the pair is not redundant, until you switch it on", false});
  }
  if (auto poison = poisoned(config)) all.push_back(std::move(*poison));
  if (auto fenced = storage_fenced(config)) all.push_back(std::move(*fenced));
  all.push_back(
      {FailureKind::partner_reboots, partner + " reboots, panics or is reset",
       takeover.automatic
           ? "once it reports a new boot ID, this node takes over without fencing; until then it is treated as down"
           : "takeover.automatic is false, so run hapair takeover",
       takeover.automatic});
  all.push_back(
      {FailureKind::partner_shuts_down, partner + " shuts down cleanly",
       config.hand_over_at_shutdown
           ? "it releases its pools and this node takes over immediately, if its shutdown.hand_over matches this node's"
           : "it keeps its pools, if its shutdown.hand_over is false as here, and this node waits " +
                 forecast_time(takeover.reboot_silent) + " for it to boot",
       true});
  if (const auto wait = lease_wait(config)) {
    const std::string reset = fmt::format(
        "its pools keep running while it restarts; their leases are not renewed, so within {} they stop or its "
        "watchdog resets it, and this node takes over once that is proven",
        forecast_time(*wait));
    all.push_back({FailureKind::daemon_lost,
                   fmt::format("{}'s hapaird or ccmd crashes or hangs, and does not recover", partner), reset, true});
  } else {
    all.push_back(taken(config, FailureKind::daemon_lost,
                        fmt::format("{}'s hapaird crashes or hangs while its pools keep running", partner),
                        fmt::format("it has {} to restart; then", forecast_time(takeover.agent_silent)),
                        "hapair takeover --force", PartnersCcm::answers_alone));
    all.push_back(taken(config, FailureKind::ccmd_lost,
                        fmt::format("{}'s ccmd crashes while its pools keep running", partner),
                        fmt::format("it has {} to restart; then", forecast_time(takeover.ccm_silent)),
                        "hapair takeover --force", PartnersCcm::gone_alone));
  }
  all.push_back(stalled(config));
  all.push_back(links_lost(config));
  all.push_back(all_links_lost(config));
  if (config.arbiter == ArbiterKind::corosync) add_quorum_lost(config, all);
  if (config.arbiter == ArbiterKind::mailbox && lease_wait(config)) {
    add_mailbox_lost(config, all);
  } else if (has_mailbox_disk(config)) {
    all.push_back({FailureKind::mailbox_lost, "the mailbox disk fails",
                   "hapair status reports it; the disk carries only heartbeats and notices, so service is not affected",
                   true});
  }
  all.push_back(both_lose_power(config));
  all.push_back(returns_alone(config));
  if (has_drbd_pool(config.pools)) add_replication(config, all);
  return all;
}

}  // namespace hapair::agent
