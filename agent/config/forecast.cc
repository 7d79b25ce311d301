#include "agent/config/forecast.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <span>
#include <string_view>
#include <utility>

#include "agent/config/fence_config.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/forecast_outcomes.h"
#include "agent/config/limits.h"
#include "agent/config/reservation_config.h"
#include "agent/types/drbd/drbd_config.h"

namespace hapair::agent {
namespace {

// What a configuration has. A row applies if it has all of `needs`, and none of `lacks`.
enum Trait : std::uint32_t {
  kAlways = 0,
  kAutomatic = 1U << 0U,
  kDevices = 1U << 1U,
  kReadsPower = 1U << 2U,
  kLeavesOff = 1U << 3U,
  kOutlet = 1U << 4U,
  kPoison = 1U << 5U,
  kPreempts = 1U << 6U,
  kLeases = 1U << 7U,
  kQuorum = 1U << 8U,
  kWitness = 1U << 9U,  // leases on mailbox disks
  kMailbox = 1U << 10U,
  kThreeMailboxes = 1U << 11U,
  kDrbd = 1U << 12U,
  kOnlyDrbd = 1U << 13U,
  kSecondWay = 1U << 14U,  // to the partner, beside the replication link
  kShowsLife = 1U << 15U,
  kSplitFences = 1U << 16U,
  kRequestsFence = 1U << 17U,
};

std::uint32_t traits_of(const AgentConfig& config) {
  const auto has_device = [&config](auto matches) { return std::ranges::any_of(config.fencing.devices, matches); };
  const bool quorum = config.arbiter == ArbiterKind::corosync;
  const bool witness = config.arbiter == ArbiterKind::mailbox && lease_wait(config);
  const auto when = [](bool holds, Trait trait) -> std::uint32_t { return holds ? trait : kAlways; };
  return when(config.takeover.automatic, kAutomatic) | when(!device_names(config).empty(), kDevices) |
         when(reads_power(config), kReadsPower) |
         when(has_device([](const auto& each) { return switches_power(each) && each.action == FenceAction::off; }),
              kLeavesOff) |
         when(config.takeover.automatic && has_device(names_outlet), kOutlet) | when(has_device(is_poison), kPoison) |
         when(has_device(preempts_disks), kPreempts) | when(lease_wait(config).has_value(), kLeases) |
         when(quorum, kQuorum) | when(witness, kWitness) | when(has_mailbox_disk(config), kMailbox) |
         when(deciding_disks(config.pair).size() == 3, kThreeMailboxes) | when(has_drbd_pool(config.pools), kDrbd) |
         when(std::ranges::all_of(config.pools, [](const PoolConfig& pool) { return drbd_of(pool).has_value(); }),
              kOnlyDrbd) |
         when(config.pair.rails.size() > 1 || witness, kSecondWay) |
         when(has_mailbox_disk(config) || std::ranges::any_of(config.pools, is_reserved) || quorum, kShowsLife) |
         when(wants_fence(rule_in_split(config)), kSplitFences) | when(config.pacemaker.request_fence, kRequestsFence);
}

struct Condition {
  std::uint32_t needs = kAlways;
  std::uint32_t lacks = kAlways;
  [[nodiscard]] bool holds(std::uint32_t traits) const { return (traits & needs) == needs && (traits & lacks) == 0; }
};

enum class Operator : std::uint8_t { not_needed, needed };

// An outcome is computed, or fixed.
struct RowOutcome {
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr RowOutcome(FailureOutcome (*function)(const AgentConfig&)) : compute(function) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr RowOutcome(const char* fixed, Operator who = Operator::not_needed, Assurance promise = Assurance::none)
      : text(fixed), by_itself(who == Operator::not_needed), assures(promise) {}

  FailureOutcome (*compute)(const AgentConfig&) = nullptr;
  std::string_view text;
  bool by_itself = true;
  Assurance assures = Assurance::none;
};

struct ForecastRow {
  FailureKind kind;
  Condition condition;
  std::string_view failure;
  RowOutcome outcome;
};

using Failure = FailureKind;
constexpr Operator kManual = Operator::needed;
constexpr Operator kByItself = Operator::not_needed;

// clang-format off
constexpr auto kRows = std::to_array<ForecastRow>({
    {Failure::partner_down, {}, "{partner} is down or hung", outcomes::partner_down},
    {Failure::partner_powered_off, {kAutomatic | kReadsPower}, "{partner} is powered off",
     "takeover starts at once if every device of one level is verified and reports power off"},
    {Failure::mains_lost, {}, "{partner} loses mains power, and its BMC with it", outcomes::mains_lost},
    {Failure::fence_device_lost, {kDevices}, "{partner} is down, and no fence device answers", outcomes::fence_fails},
    {Failure::stays_off, {kLeavesOff}, "{partner} hangs or panics, and is switched off",
     {"it stays off, and the pair is not redundant, until you switch it on", kManual, Assurance::stays_off}},
    {Failure::poisoned, {kPoison}, "{partner} is still running after being fenced by {poison}", outcomes::poisoned},
    {Failure::storage_fenced, {kPreempts}, "{partner} is still running after being fenced by {disks}",
     outcomes::storage_fenced},
    {Failure::partner_reboots, {kAutomatic}, "{partner} reboots, panics or is reset",
     "once it reports a new boot ID, this node takes over without fencing; until then it is treated as down"},
    {Failure::partner_reboots, {.lacks = kAutomatic}, "{partner} reboots, panics or is reset",
     {"takeover.automatic is false, so run hapair takeover", kManual}},
    {Failure::partner_shuts_down, {}, "{partner} shuts down cleanly", outcomes::partner_shuts_down},
    {Failure::daemon_lost, {kLeases}, "{partner}'s hapaird or ccmd crashes or hangs, and does not recover",
     outcomes::daemon_lost_under_lease},
    {Failure::daemon_lost, {.lacks = kLeases}, "{partner}'s hapaird crashes or hangs while its pools keep running",
     outcomes::hapaird_lost},
    {Failure::ccmd_lost, {.lacks = kLeases}, "{partner}'s ccmd crashes while its pools keep running",
     outcomes::ccmd_lost},
    {Failure::storage_stalled, {}, "{partner}'s storage stalls while the node is otherwise healthy", outcomes::stalled},
    {Failure::rails_lost, {}, "all rails fail while both nodes are healthy", outcomes::rails_lost},
    {Failure::all_links_lost, {}, "all rails and networks fail while both nodes are healthy", outcomes::all_links_lost},
    {Failure::quorum_unsafe, {kQuorum}, "Corosync uses two_node, or has only two votes (no quorum device or third node)",
     {"leases are disabled, because in a split both nodes or neither would have quorum; hapair status reports this",
      kManual}},
    {Failure::corosync_stopped, {kQuorum}, "Corosync stops on one node while hapair's links work",
     "the partner cancels that node's leases and it keeps serving; takeover by lease expiry is unavailable until "
     "Corosync is back"},
    {Failure::quorum_device_lost, {kQuorum}, "the quorum device fails while both nodes are healthy",
     "both nodes keep quorum, and hapair status reports it. If a node then fails, the survivor loses quorum: it does "
     "not fence, its pools stop when their leases expire, and an operator is needed"},
    {Failure::isolated, {kQuorum}, "{node} loses contact with {partner} and with Corosync's other votes",
     outcomes::isolated},
    {Failure::mailbox_minority_lost, {kWitness | kThreeMailboxes}, "one of the three mailbox disks fails",
     "hapair status reports it; service and failover are not affected"},
    {Failure::mailbox_lost, {kWitness}, "{most_mailboxes}",
     "the nodes cancel each other's leases and keep serving; takeover by lease expiry is unavailable until the disks "
     "are back"},
    {Failure::isolated, {kWitness}, "{node} loses contact with {partner} and with the mailbox disks", outcomes::isolated},
    {Failure::partner_and_mailbox_lost, {kWitness}, "{partner} is down, and the mailbox disks fail too",
     outcomes::partner_and_mailbox_lost},
    {Failure::mailbox_lost, {kMailbox, kWitness}, "the mailbox disk fails",
     {"hapair status reports it; the disk carries only heartbeats and notices, so service is not affected", kByItself,
      Assurance::no_move}},
    {Failure::both_lose_power, {}, "{node} and {partner} lose power together", outcomes::both_lose_power},
    {Failure::returns_alone, {kReadsPower}, "{node} boots while {partner} stays down, and its BMC too",
     outcomes::returns_alone},
    {Failure::returns_alone, {.lacks = kReadsPower}, "{node} boots while {partner} stays down", outcomes::returns_alone},
    {Failure::replication_lost, {kDrbd | kSecondWay}, "the replication link of a pool on DRBD fails",
     {"the standby marks its copy as outdated, writes go on, and neither node is fenced", kByItself,
      Assurance::no_fence}},
    {Failure::replication_lost, {kDrbd, kSecondWay}, "the replication link of a pool on DRBD fails",
     {"if that is also the only rail, writes wait until it is repaired or a node is off", kManual}},
    {Failure::standby_copy_lost, {kDrbd | kWitness}, "{partner} loses mains power, and its BMC with it, while a pool is on DRBD",
     "writes go on as soon as DRBD has noticed, and the witness has chosen this node's copy"},
    {Failure::standby_copy_lost, {kDrbd | kOutlet, kWitness},
     "{partner} loses mains power, and its BMC with it, while a pool is on DRBD",
     "writes wait until its outlet is switched off"},
    {Failure::standby_copy_lost, {kDrbd, kWitness | kOutlet},
     "{partner} loses mains power, and its BMC with it, while a pool is on DRBD",
     {"writes wait until you run here: hapair confirm-down {partner}", kManual}},
});

constexpr auto kRowsUnderPacemaker = std::to_array<ForecastRow>({
    {Failure::partner_down, {}, "{partner} is down or hung", outcomes::partner_down_in_cluster},
    {Failure::partner_reboots, {}, "{partner} reboots, panics or is reset",
     "as above: Pacemaker fences it, or sees it leave the cluster"},
    {Failure::partner_shuts_down, {}, "{partner} shuts down cleanly",
     "Pacemaker demotes the clones there, and promotes them here"},
    {Failure::daemon_lost, {}, "{partner}'s hapaird crashes or hangs while its pools keep running",
     "the clone's monitor fails there and the stop cannot be confirmed, so Pacemaker fences {partner}"},
    {Failure::all_links_lost, {kRequestsFence}, "all of hapair's links fail while Corosync's links work",
     {"this node has {partner} fenced, although Pacemaker still sees it (pacemaker.request_fence)", kManual}},
    {Failure::all_links_lost, {.lacks = kRequestsFence}, "all of hapair's links fail while Corosync's links work",
     "no pool moves automatically; promotions by Pacemaker are still carried out"},
    {Failure::promotion_conflict, {}, "Pacemaker promotes a pool here that {partner} still holds",
     {"this node does not start it until it is demoted on {partner} or that node is gone", kManual}},
    {Failure::no_promotion, {}, "Pacemaker promotes no clone",
     {"no pool is served, because hapair starts pools only on promotion", kManual}},
});

// How a failure differs for the pools on DRBD. Without a witness, only a loss of power or a reboot ends the partner's
// copy.
struct DrbdRow {
  FailureKind kind;
  Condition condition;
  std::string_view sentence;
  Operator who = Operator::not_needed;
  bool only_if_by_itself = false;  // otherwise the outcome already asks for an operator
};

constexpr auto kDrbdRows = std::to_array<DrbdRow>({
    {Failure::mains_lost, {.lacks = kWitness | kOutlet}, "Writes to a pool on DRBD wait for hapair confirm-down {partner}",
     kByItself, true},
    {Failure::mains_lost, {kOnlyDrbd, kWitness | kOutlet}, "", kManual},
    {Failure::fence_device_lost, {.lacks = kWitness},
     "Writes to a pool on DRBD wait for a device, or for hapair confirm-down {partner}", kManual, true},
    {Failure::rails_lost, {.lacks = kWitness},
     "If replication fails too while the partner shows life, writes to pools on DRBD wait"},
    {Failure::all_links_lost, {.lacks = kWitness},
     "If replication fails too while the partner shows life, writes to pools on DRBD wait"},
    {Failure::all_links_lost, {kShowsLife, kWitness}, "", kManual},
    {Failure::all_links_lost, {kSplitFences}, "A node with an outdated copy does not fence"},
    {Failure::partner_and_mailbox_lost, {}, "A pool on DRBD waits for the witness", kManual},
    {Failure::both_lose_power, {.lacks = kWitness},
     "A pool on DRBD also waits for the other copy, unless this one is known to be newer"},
    {Failure::returns_alone, {.lacks = kWitness},
     "A pool on DRBD also waits for the other copy, unless this one is known to be newer", kManual},
});
// clang-format on

std::string filled_in(std::string_view text, const AgentConfig& config) {
  const auto device_name = [&config](auto matches) {
    const auto device = std::ranges::find_if(config.fencing.devices, matches);
    return device == config.fencing.devices.end() ? std::string() : device->name;
  };
  return fmt::format(
      fmt::runtime(text), fmt::arg("node", config.pair.node.view()), fmt::arg("partner", config.pair.partner.view()),
      fmt::arg("poison", device_name(is_poison)), fmt::arg("disks", device_name(preempts_disks)),
      fmt::arg("most_mailboxes",
               deciding_disks(config.pair).size() == 3 ? "two of the mailbox disks fail" : "the mailbox disk fails"));
}

FailureOutcome with_drbd(FailureOutcome result, FailureKind kind, const AgentConfig& config, std::uint32_t traits) {
  for (const DrbdRow& row : kDrbdRows) {
    if (row.kind != kind || !row.condition.holds(traits) || (row.only_if_by_itself && !result.by_itself)) continue;
    if (!row.sentence.empty()) result.outcome += ". " + filled_in(row.sentence, config);
    result.by_itself &= row.who == Operator::not_needed;
  }
  return result;
}

}  // namespace

std::vector<Forecast> forecast(const AgentConfig& given) {
  const AgentConfig config = with_usable_devices(given);
  const std::uint32_t traits = traits_of(config);
  const bool in_cluster = config.arbiter == ArbiterKind::pacemaker;
  std::vector<Forecast> all;
  for (const auto& [kind, condition, failure, outcome] :
       in_cluster ? std::span<const ForecastRow>(kRowsUnderPacemaker) : kRows) {
    if (!condition.holds(traits)) continue;
    FailureOutcome result = outcome.compute != nullptr
                                ? outcome.compute(config)
                                : FailureOutcome{filled_in(outcome.text, config), outcome.by_itself, outcome.assures};
    if (!in_cluster && (traits & kDrbd) != 0) result = with_drbd(std::move(result), kind, config, traits);
    all.push_back({std::move(result), kind, filled_in(failure, config)});
  }
  return all;
}

}  // namespace hapair::agent
