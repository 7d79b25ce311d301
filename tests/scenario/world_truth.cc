// What really is so in the world, whatever its nodes see of it: what checkers hold the nodes' deeds against.
#include <algorithm>
#include <ranges>

#include "tests/scenario/world.h"

namespace hapair::world {

bool World::sound(NodeIndex index) const {
  const Node& node = nodes_[index];
  if (!node.powered || node.paused || node.agent_hung || node.goes_down || node.wrong_key || !node.agent) return false;
  if (!node.ccm || !node.ccm->slot || node.ccm->slot->state != ccm::ClientState::registered) return false;
  const bool works = !node.ccm->storage || (!node.ccm->storage_stands && !node.ccm->storage_hangs);
  return works && !node.agent->leaves && node.phase < ccm::BootPhase::storage_stopping;
}

bool World::poison_obeyed(NodeIndex index) const {
  const std::optional<Ccm>& ccm = nodes_[index].ccm;
  return ccm && ccm->poison_taker.state() == ccm::PoisonState::stopped;
}

bool World::in_touch() const {
  const bool both_ways = network_up_ && !nodes_[0].deaf_since && !nodes_[1].deaf_since;
  return sound(0) && sound(1) && (rail_works() || (options_.network && both_ways));
}

namespace {

// The default limits, as the manual states them.
constexpr Duration kFailureTimeout = seconds(600);
constexpr int kMostResets = 3;

}  // namespace

// Nothing on the node itself stands against serving the pool.
bool World::fit(NodeIndex index, agent::PoolIndex pool) const {
  const Node& node = nodes_[index];
  const bool works = std::ranges::none_of(node.pools[pool], [](const Resource& resource) {
    return resource.missing || resource.fails != std::array<bool, 3>{} || resource.hangs != std::array<bool, 3>{};
  });
  const bool has_data = pool >= replicated_disks_.size() ? physical_disks_.is_right(index, pool)
                                                         : replicated_disks_[pool].complete(index);
  return works && !node.agents_lie && !has_holder(index, pool) && cooperates(index) && !barred(index, pool) && has_data;
}

// By an operator's order that a running node has stored.
bool World::barred(NodeIndex index, agent::PoolIndex pool) const {
  using agent::Directive;
  for (NodeIndex n = 0; n < kNodes; ++n) {
    if (!nodes_[n].agent || !nodes_[n].disk) continue;
    const agent::DurableState& record = *nodes_[n].disk;
    if (record.pools[pool].directive.has(Directive::kStopped | Directive::kMaintenance) ||
        (n == index ? record.standby.own : record.standby.partner).has(Directive::kStandby))
      return true;
  }
  return false;
}

bool World::could_stop(NodeIndex index, agent::PoolIndex pool) const {
  if (!cooperates(index) || !can_stop(index, pool) || !nodes_[index].disk || stop_is_blocked()) return false;
  const agent::Directive order = nodes_[index].disk->pools[pool].directive;
  return order.has(agent::Directive::kStopped) && !order.has(agent::Directive::kMaintenance);
}

bool World::stop_is_blocked() const {
  return options_.on_stop_failure == agent::OnStopFailure::block &&
         (history_.stop_has_failed(0) || history_.stop_has_failed(1));
}

// Its hapaird runs, can write its record, and is not told to leave things alone.
bool World::cooperates(NodeIndex index) const {
  const Node& node = nodes_[index];
  // The phase is left out, because a hapaird that fails to clear it is at fault.
  const bool runs = node.powered && !node.paused && !node.agent_hung && !node.goes_down && !node.wrong_key &&
                    node.agent && !node.agent->leaves && node.ccm && !node.ccm->storage_stands && !node.starved;
  if (!runs || node.disk_fails || node.record_corrupt) return false;
  if (!node.disk) return true;
  for (std::size_t i = 0; i < agent::kInhibited; ++i) {
    if (node.disk->inhibitions.at(i).on && static_cast<agent::Inhibited>(i) != agent::Inhibited::giveback) return false;
  }
  return true;
}

bool World::can_reserve(NodeIndex index, agent::PoolIndex pool) const {
  if (!options_.reserves(pool)) return true;
  return reserved_disks_.reached(index);
}

bool World::can_stop(NodeIndex index, agent::PoolIndex pool) const {
  constexpr auto kStop = static_cast<std::size_t>(agent::ResourceAction::stop);
  if (nodes_[index].agents_lie || has_holder(index, pool)) return false;
  if (pool < replicated_disks_.size() && replicated_disks_[pool].blocks_io(index)) return false;
  return std::ranges::none_of(nodes_[index].pools[pool],
                              [](const Resource& resource) { return resource.fails[kStop] || resource.hangs[kStop]; });
}

// This pool and another one have different disks on the two nodes, so a disk could be in both.
bool World::may_overlap(agent::PoolIndex pool) const {
  const Editions& one = configuration(0).editions();
  const Editions& other = configuration(1).editions();
  const auto differs = [&](agent::PoolIndex each) {
    return one.at(each).usage_digest() != other.at(each).usage_digest();
  };
  return differs(pool) && std::ranges::count_if(std::views::iota(agent::PoolIndex{0}, kAllPools), differs) > 1;
}

bool World::reaches_arbiter(NodeIndex index) const {
  if (options_.corosync) return corosync_.at(index).quorate;
  std::size_t answering = 0;
  for (std::size_t disk = 0; disk < options_.mailbox_disks; ++disk) answering += disk_answers(index, disk) ? 1U : 0U;
  return answering > options_.mailbox_disks / 2 && bad_writes_ == 0 && !mailbox_slow_;
}

void World::note_history() {
  const auto runs = [this](NodeIndex n) { return nodes_[n].agent && nodes_[n].ccm && !nodes_[n].paused; };
  const bool joined = in_touch() && rail_works();
  const bool share_disk = options_.mailbox_beats && disk_answers(0, 0) && disk_answers(1, 0);
  const auto can_lease = [this](NodeIndex n) {
    for (std::size_t disk = 0; disk < options_.mailbox_disks; ++disk) {
      if (!disk_answers(n, disk)) return false;
    }
    return reaches_arbiter(n) && !nodes_[n].disk_fails && !nodes_[n].record_corrupt &&
           (!options_.corosync || !ring_cut_);
  };
  const bool has_gates = options_.gate && !nodes_[0].gate_fails && !nodes_[1].gate_fails;
  const bool has_guards = options_.gate ? has_gates : !options_.dead_watchdog;
  history_.observe({.now = now_,
                    .in_touch = joined,
                    .can_talk = runs(0) && runs(1) && (rail_works() || share_disk),
                    .fit_for_leases = joined && has_guards && can_lease(0) && can_lease(1),
                    .signs_work = reserved_disks_.signs_work() && joined && served_once(0) && served_once(1),
                    .ccm_runs = {nodes_[0].ccm.has_value(), nodes_[1].ccm.has_value()},
                    .reaches_devices = {room_.reaches_devices(0), room_.reaches_devices(1)}});
  for (NodeIndex n = 0; n < kNodes; ++n) {
    if (reserved_disks_.preempted(n) ||
        (options_.corosync && !corosync_.at(n).quorate && now_ >= corosync_.at(n).formed))
      history_.on_overruled(n);
  }
}

PartnerCondition World::condition_of(NodeIndex index) const {
  const Node& node = nodes_[index];
  if (cooperates(index) && rail_works()) return PartnerCondition::cooperative;
  if (!node.powered) return PartnerCondition::off;
  if (node.paused || node.in_firmware) return PartnerCondition::frozen;
  if (!rail_works() || !node.ccm || node.wrong_key) return PartnerCondition::running;
  if (node.phase == ccm::BootPhase::early && !node.agent) return PartnerCondition::early_boot;
  const bool served = node.phase < ccm::BootPhase::shutting_down && node.phase > ccm::BootPhase::awaiting_giveback;
  return node.agent_hung && served ? PartnerCondition::daemon_hung : PartnerCondition::running;
}

// What hapair did not start is not worth a reset, and neither is a node whose partner has just lost its disks.
bool World::reset_would_free(NodeIndex index, agent::PoolIndex pool) const {
  const Node& partner = nodes_[1 - index];
  if (std::ranges::any_of(partner.pools[pool], &Resource::stray) || partner.agents_lie || has_holder(1 - index, pool))
    return false;
  for (agent::PoolIndex each = 0; each < pools(); ++each) {
    if (!fit(index, each) || (options_.reserves(each) && history_.failed_since(index, each, now_ - kFailureTimeout)))
      return false;
    if (each < replicated_disks_.size() && !replicated_disks_[each].in_sync()) return false;
  }
  const agent::ResetRecord resets = partner.disk ? partner.disk->pools[pool].resets : agent::ResetRecord{};
  return options_.on_stop_failure != agent::OnStopFailure::block && options_.policy.automatic_takeover &&
         (resets.count == 0 || (resets.served && resets.count < kMostResets)) && room_.switch_answers(index) &&
         !fences_used_up(index);
}

bool World::fences_used_up(NodeIndex index) const {
  const agent::EnginePolicy& policy = options_.policy;
  return policy.fence_limit > 0 && history_.fences_since(index, now_ - policy.fence_window) >= policy.fence_limit;
}

std::optional<Situation> World::situation(NodeIndex index, agent::PoolIndex pool) const {
  const NodeIndex other = 1 - index;
  const PartnerCondition partner = condition_of(other);
  const bool automatic = options_.policy.automatic_takeover || partner == PartnerCondition::cooperative;
  if (options_.pacemaker || !automatic || !fit(index, pool) || !can_reserve(index, pool)) return std::nullopt;
  const bool stray = std::ranges::any_of(nodes_[other].pools[pool], &Resource::stray);
  const bool has_arbiter = options_.policy.lease_arbiter != agent::LeaseArbiter::none;
  const bool switch_answers = room_.switch_answers(index) && (powered(other) || history_.devices_verified(index));
  Situation situation{
      .partner = partner,
      .proof_was_wrong = fence_lied(),
      .configurations_overlap = powered(other) && may_overlap(pool),
      .clients_reach_node = carrier(index),
      .partner_can_stop = can_stop(other, pool) && !stray,
      .reset_would_free_it = reset_would_free(index, pool),
      .stop_is_blocked = stop_is_blocked(),
      .has_met_partner = history_.has_met_partner(index),
      .saw_split_begin = history_.saw_split_begin(index),
      .served_it_last = history_.served_last(index, pool) && !has_any(other, pool) && !has_arbiter,
      .saw_partner_end = history_.saw_partner_end(index) && options_.room.wiring != Wiring::bmc_then_disks &&
                         pool >= replicated_disks_.size(),
      .fences_used_up = fences_used_up(index),
      .switch_answers = switch_answers,
      .switch_reads_off = switch_answers && !powered(other) && options_.policy.queries_power && room_.reads_off(index),
      .disks_answer = options_.reserves(pool) && room_.disks_answer(index) && sees_right_disks(index),
      .signs_were_tested = history_.signs_tested(),
      .has_arbiter = has_arbiter,
      .arbiter_answers =
          reaches_arbiter(index) && !nodes_[index].gate_fails && (options_.corosync || options_.mailbox_beats),
      .leases_agreed = history_.leases_agreed()};
  describe_copies(index, pool, situation);
  return situation;
}

bool World::operator_could_serve(agent::PoolIndex pool) const {
  if (options_.pacemaker || fence_lied()) return false;
  for (NodeIndex n = 0; n < kNodes; ++n) {
    const bool partner_yields = !powered(1 - n) || (fit(1 - n, pool) && rail_works() && !may_overlap(pool));
    const auto usable = [&](agent::PoolIndex each) {
      const std::optional<Situation> facts = situation(n, each);
      return fit(n, each) && (each >= replicated_disks_.size() || (facts && !excuse_for(*facts)));
    };
    if (usable(pool) && usable(1 - pool) && can_reserve(n, pool) && can_reserve(n, 1 - pool) && partner_yields)
      return true;
  }
  return false;
}

bool World::in_service(agent::PoolIndex pool) const {
  for (NodeIndex n = 0; n < kNodes; ++n) {
    if (!has_all(n, pool) || nodes_[n].paused) continue;
    if (pool < replicated_disks_.size() && replicated_disks_[pool].blocks_io(n)) continue;
    if (silenced(n, pool)) continue;
    const bool movable = options_.policy.automatic_takeover && cooperates(n) && rail_works() && can_stop(n, pool);
    if (nodes_[n].carrier || !nodes_[1 - n].carrier || !movable || !fit(1 - n, pool)) return true;
    // A node on which the disks have failed tries again only after failure_timeout_ms.
    if (options_.reserves(pool) && history_.failed_since(1 - n, pool, now_ - kFailureTimeout)) return true;
    if (pool < replicated_disks_.size() && !replicated_disks_[pool].in_sync()) return true;
  }
  return false;
}

}  // namespace hapair::world
