// The transition table at work: which events hold for a pool now, which row they take, and what entering a state does.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

using heartbeat::Verdict;

// What a request may take besides the partner's own stop timeouts.
constexpr Duration kRequestMargin = std::chrono::seconds(5);

// States in which what the partner's page says begins something; in the others it belongs to what is under way. That
// the partner has taken a released pool is the end of the release.
bool begins_a_decision(PoolState from) {
  return from == PoolState::unsettled || from == PoolState::elsewhere || from == PoolState::serving ||
         from == PoolState::failed;
}

}  // namespace

bool Engine::fire(Instant now, PoolIndex index, PoolEvent event, std::uint64_t decision) {
  Pool& pool = pools_[index];
  const auto rows = transitions();
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const Transition& row = rows[i];
    if (row.from != pool.state || row.event != event || !holds(row.guard, index)) continue;
    const bool needs_permit =
        row.to == PoolState::acquiring ||
        (row.from == PoolState::probing && (row.to == PoolState::starting || row.to == PoolState::serving));
    if (row.from == PoolState::probing && row.to == PoolState::starting && inhibitions_.in_maintenance() &&
        !pool.start_wanted) {
      pool.held_back = true;
      pool.reason = "owned by this node but not fully running; left unchanged during maintenance";
      record(now, Severity::warning, "held-back", index, decision,
             fmt::format("{}: {}. To start it, run: hapair maintenance off", plan(index).name.view(), pool.reason));
      return false;
    }
    if (row.from == PoolState::probing && row.to == PoolState::starting && store_.leased(index) &&
        now >= pool.lease.until) {
      pool.lease.awaited = true;
      pool.reason =
          by_quorum()
              ? "owned by this node but not fully running; it starts when its lease is confirmed or the partner agrees"
              : "owned by this node but not fully running; it starts when the mailbox disks grant a lease";
      return false;
    }
    if (needs_permit && !make_permit(now, index, event)) return false;
    ++rows_taken_[i];
    if ((begins_a_decision(row.from) || row.from == PoolState::released) && pool.decision != decision) {
      pool.decision = decision;
      pool.decided_at = now;
    }
    if (row.to == PoolState::claiming) {
      pool.claim_cause = event == PoolEvent::operator_force      ? ClaimCause::force
                         : event == PoolEvent::operator_takeover ? ClaimCause::operator_
                         : row.from == PoolState::requesting     ? ClaimCause::request
                                                                 : ClaimCause::verdict;
    }
    // What ran here at the end of this agent's last life was ordered then, and the cluster says so if it is no longer.
    const bool goes_on = row.from == PoolState::probing && needs_permit;
    if (goes_on && config_.policy.cluster_decides) pool.ordered = !pool.unwanted;
    if (row.to == PoolState::serving) pool.order_until.reset();
    if (row.to == PoolState::stopping) {
      pool.ordered = false;
      pool.order_until.reset();
      pool.stop_cause = event == PoolEvent::poisoned        ? StopCause::poison
                        : event == PoolEvent::partner_wants ? StopCause::request
                        : event == PoolEvent::giveback_due || event == PoolEvent::operator_giveback
                            ? StopCause::giveback
                        : event == PoolEvent::shutdown                                            ? StopCause::shutdown
                        : event == PoolEvent::cluster_demote || row.guard == Guard::clusters_held ? StopCause::cluster
                        : event == PoolEvent::lease_lost                                          ? StopCause::lease
                        : event == PoolEvent::superseded || row.guard == Guard::runs_above ? StopCause::superseded
                        : row.from == PoolState::probing                                   ? StopCause::stray
                                                                                           : StopCause::failure;
    }
    leave(index);
    // It was served a moment ago: no maintenance keeps it from going on.
    if (row.guard == Guard::taker_is_deaf) pool.start_wanted = true;
    if (row.to != row.from) {
      pool.fence_over = false;
      pool.lease.learnt = false;
      pool.lease.claim_decided.reset();
      pool.lease.vigil.reset();
    }
    pool.state = row.to;
    pool.since = now;
    pool.reason = row.sentence;
    record_transition(now, index, row);
    tell_channel(now, index, row);
    enter(now, index);
    return true;
  }
  return false;
}

// The proof for the states that need one; true where none is needed or it was made.
bool Engine::make_permit(Instant now, PoolIndex index, PoolEvent event) {
  Pool& pool = pools_[index];
  const PartnerPool* partner = partner_.pool(index);
  std::optional<TakeoverPermit> permit;
  switch (pool.state) {
    case PoolState::unsettled:
    case PoolState::elsewhere:
    case PoolState::requesting:
    case PoolState::released:
      if (event == PoolEvent::partner_released && partner)
        permit = TakeoverPermit::from_release(store_.wanted(index), *partner, ownership_.known_epoch(index),
                                              partner_.status().channel());
      break;
    case PoolState::asking:
      if (!partner) break;
      permit = event == PoolEvent::partner_released
                   ? TakeoverPermit::from_release(store_.wanted(index), *partner, ownership_.known_epoch(index),
                                                  partner_.status().channel())
                   : TakeoverPermit::from_disclaimer(store_.wanted(index), *partner, ownership_.known_epoch(index),
                                                     *partner_.view(), config_.life, pool.asked_serial,
                                                     partner_.status().channel());
      break;
    case PoolState::fencing:
      if (event == PoolEvent::fence_confirmed && history_.last())
        permit = ownership_.fence_permit(index, *history_.last());
      if (event == PoolEvent::cluster_vouches && cluster_vouches(index))
        permit = TakeoverPermit::from_order(store_.durable(index), heartbeat::text_of(partner_.verdict()));
      if (event == PoolEvent::reboot_proved && partner_.sighting())
        permit =
            TakeoverPermit::from_reboot(store_.durable(index), config_.partner, *partner_.sighting(), pool.claimed_at);
      if (event == PoolEvent::lease_expired && pool.lease.vigil)
        permit = TakeoverPermit::from_quorum(store_.durable(index), config_.partner, *pool.lease.vigil);
      if (event == PoolEvent::lease_expired && pool.lease.claim_decided)
        permit = TakeoverPermit::from_expiry(store_.durable(index), config_.partner, *pool.lease.claim_decided,
                                             pool.lease.claim_decided_at, now);
      break;
    case PoolState::claiming:
      if (event != PoolEvent::reboot_proved) return true;
      if (partner_.sighting())
        permit =
            TakeoverPermit::from_reboot(store_.durable(index), config_.partner, *partner_.sighting(), pool.claimed_at);
      break;
    case PoolState::probing:
      permit = TakeoverPermit::from_possession(store_.durable(), plan(index).name, config_.self, store_.boot_id());
      break;
    case PoolState::acquiring:
    case PoolState::starting:
    case PoolState::serving:
    case PoolState::stopping:
    case PoolState::releasing:
    case PoolState::failed:
      return true;
  }
  if (!permit) return false;
  pool.permit = std::move(permit);
  return true;
}

bool Engine::holds(Guard guard, PoolIndex index) const {
  const Pool& pool = pools_[index];
  const PoolDurable& record = store_.wanted(index);
  const bool owner_here = record.owner == config_.self && record.epoch.value() != 0;
  const bool by_cluster = config_.policy.cluster_decides;
  const bool may_take =
      !lifecycle_.shutting_down() && !pool.failed_here && !poisoned() && (!by_cluster || pool.ordered);
  switch (guard) {
    case Guard::always:
      return true;
    case Guard::held_here:
      return owner_here && record.held && !record.released;
    case Guard::offered_here:
      return owner_here && record.released && !record.earlier_life;
    case Guard::partners_by_record:
      return record.owner == config_.partner && !record.earlier_life;
    case Guard::runs_above:
      return ownership_.partner_runs_above(index);
    case Guard::home_or_owner_here:
      return (at_home(index) || owner_here || by_cluster) && may_take;
    case Guard::owner_here:
      return owner_here;
    case Guard::may_take:
      return may_take;
    case Guard::automatic_may_take:
      return config_.policy.automatic_takeover && may_take && !inhibitions_.blocks_takeover();
    case Guard::partner_alive:
      return partner_.responds();
    case Guard::hands_over:
      return inhibitions_.hands_over();
    case Guard::was_superseded:
      return pool.stop_cause == StopCause::superseded;
    case Guard::was_stray:
      return pool.stop_cause == StopCause::stray;
    case Guard::was_poisoned:
      return pool.stop_cause == StopCause::poison;
    case Guard::by_partner:
      return history_.last() && history_.last()->by_partner;
    case Guard::lease_may_return:
      return pool.stop_cause == StopCause::lease && !pool.lease.taken && store_.leased(index) &&
             !lifecycle_.shutting_down();
    case Guard::lease_awaited:
      return pool.lease.awaited && !anything_runs(index);
    case Guard::give_back_home:
      return may_take;
    case Guard::taker_is_deaf:
      // Not by whether it is ready: one that asks and is not would have it stopped again and again.
      return (pool.stop_cause == StopCause::giveback || pool.stop_cause == StopCause::request) && may_take &&
             !partner_.responds() && !(store_.leased(index) && taken_by_partner(index));
    case Guard::clusters_held:
      return by_cluster && owner_here && record.held && !record.released;
    case Guard::cluster_decides:
      return by_cluster;
    case Guard::clusters_to_give:
      return by_cluster && !pool.ordered && owner_here;
  }
  return false;
}

void Engine::leave(PoolIndex index) {
  Pool& pool = pools_[index];
  pool.bound.reset();
  pool.awaits_generation = 0;
  pool.asked_serial = 0;
  pool.vetoes_request = false;
  pool.veto.clear();
  pool.veto_until.reset();
  pool.held_back = false;
  pool.start_wanted = false;
  pool.lease.awaited = false;
}

void Engine::enter(Instant now, PoolIndex index) {
  Pool& pool = pools_[index];
  switch (pool.state) {
    case PoolState::probing:
      pool.failed_here = false;
      take_sequence(now, index, pool.sequence.probe(now));
      return;
    case PoolState::unsettled:
      pool.permit.reset();
      return;
    case PoolState::failed:
      return;
    case PoolState::asking:
      pool.failed_here = false;
      pool.asked_serial = publisher_.next_serial();  // the publication at the end of this step carries the question
      return;
    case PoolState::elsewhere:
      pool.permit.reset();
      if (store_.wanted(index).claim.value() != 0) store_.edit(index).claim = Epoch();
      ownership_.follow(index, pools_[index].state);
      return;
    case PoolState::requesting:
      pool.asked_serial = publisher_.next_serial();
      pool.bound = now + plan(index).vetoes_time + stop_bound(index) + kRequestMargin;
      return;
    case PoolState::claiming: {
      store_.edit(index).claim = ownership_.epoch_to_claim(index, config_.policy.lease_arbiter != LeaseArbiter::none);
      pool.claimed_in_silence = is_silent(partner_.verdict());
      pool.awaits_generation = store_.next_generation();
      return;
    }
    case PoolState::fencing:
      pool.lease.trouble_told = false;  // what was told of looks before says nothing of this claim
      pool.lease.ballot_at = now;
      // A round or query that began before this claim was durable proves nothing for it.
      pool.fence_round = fence_.round() + 1;
      pool.power_query = power_.request(now);
      return;
    case PoolState::acquiring: {
      HAPAIR_CHECK(pool.permit.has_value(), "no way into this state without a permit");
      pool.order_until.reset();
      store_.acquire(index, pool.permit->epoch());
      pool.awaits_generation = store_.next_generation();
      record(now, Severity::notice, "permit", index, pool.decision,
             fmt::format("{0}: authorized to start at epoch {2} (permit {1}): {3}", plan(index).name.view(),
                         text_of(pool.permit->kind()), pool.permit->epoch().value(), pool.permit->proof()),
             {{"permit", std::string(text_of(pool.permit->kind()))},
              {"epoch", std::to_string(pool.permit->epoch().value())}});
      return;
    }
    case PoolState::starting:
      HAPAIR_CHECK(pool.permit.has_value(), "no way into this state without a permit");
      take_sequence(now, index, pool.sequence.start(now, *pool.permit));
      return;
    case PoolState::serving:
      record_serving(now, index);
      if (pool.permit->kind() == PermitKind::held) {
        take_sequence(now, index, pool.sequence.adopt(now, *pool.permit));
      }
      return;
    case PoolState::stopping:
      if (pool.stop_cause == StopCause::failure) pool.failed_here = true;
      // From here on the record says so too: an agent that restarts must not start it again.
      if (pool.stop_cause == StopCause::superseded) ownership_.follow(index, pools_[index].state);
      take_sequence(now, index, pool.sequence.stop(now));
      return;
    case PoolState::releasing: {
      pool.permit.reset();
      store_.release(index);
      pool.awaits_generation = store_.next_generation();
      return;
    }
    case PoolState::released:
      if (config_.policy.cluster_decides) return;  // it is offered until the cluster wants it somewhere
      pool.bound = now + config_.policy.giveback_bound;
      return;
  }
}

// Events that are states of the world, looked at after every step until nothing more follows from them.
void Engine::settle(Instant now) {
  if (inhibitions_.end_expired(now)) apply_maintenance(now);
  contact_.update(now);
  resume_fencing(now);
  obey_poison(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    int rounds = 0;
    while (settle_pool(now, i)) HAPAIR_CHECK(++rounds < 16, "the transition table runs in a circle");
    ownership_.note_asking_boot(i, pools_[i].state);
  }
  obey_poison(now);
  heed_operator(now);
  settle_fence(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) ask_disks(now, i);
  ask_quorum(now);
  feed();
  tell_cluster(now);
  tell_left_bound(now);
  tell_what_is_waited_for(now);
}

bool Engine::settle_pool(Instant now, PoolIndex index) {
  Pool& pool = pools_[index];
  if (settle_lease(now, index)) return true;
  if (look_at_partner(now, index) || look_for_reboot(now, index) || follow_cluster(now, index)) return true;
  // No pool goes to a partner that a power-off may still reach.
  const bool runs = pool.state == PoolState::serving || pool.state == PoolState::starting;
  const bool keeps = runs && fence_.in_flight() && partner_.responds();
  if (lifecycle_.shutting_down() && !keeps && fire(now, index, PoolEvent::shutdown, pool.decision)) return true;
  const std::optional<Instant> down = partner_.down_at();
  // One that answers although it counts as down has its bound to answer in.
  const bool asked = pool.state == PoolState::asking || pool.state == PoolState::requesting;
  const bool waits = asked && partner_.responds();
  const bool by_itself = takes_by_itself(pool.state);
  if (down && now >= *down && !waits && !(by_itself && pool.takeover_refused)) {
    if (by_itself && holds(Guard::automatic_may_take, index) && !provable(index)) {
      refuse_unprovable(now, index);
    } else if (fire(now, index, PoolEvent::partner_down, partner_.decision())) {
      return true;
    }
  }
  // Cut off, and not heard over a disk: the question is not answered by that, and an operator is to know.
  if (pool.state == PoolState::asking && partner_.verdict() == Verdict::interconnect_lost && !waits &&
      fire(now, index, PoolEvent::partner_down, partner_.decision())) {
    return true;
  }
  const bool claims = pool.state == PoolState::claiming || pool.state == PoolState::fencing;
  if (claims && !fence_.in_flight() && !claim_carried(now, index) &&
      fire(now, index, PoolEvent::partner_back, pool.decision)) {
    return true;
  }
  if (take_expiry(now, index)) return true;
  // A node that shuts down waits neither for a disk nor for its turn to fence.
  if (lifecycle_.shutting_down() && pool.state == PoolState::fencing && !fence_.in_flight() &&
      !needs_fence(now, index) && !pool.lease.claim_decided &&
      fire(now, index, PoolEvent::fence_given_up, pool.decision)) {
    return true;
  }
  if (pool.bound && now >= *pool.bound) {
    pool.bound.reset();
    if (pool.state == PoolState::released) pool.giveback_refused = true;
    if (fire(now, index, PoolEvent::bound_passed, pool.decision)) return true;
    if (pool.state == PoolState::released) {
      record(now, Severity::error, "needs-operator", index, pool.decision,
             fmt::format("{}: released, but {} did not take it, so no node serves it. Repair the cause, then run: "
                         "hapair takeover {}",
                         plan(index).name.view(), config_.partner.view(), plan(index).name.view()));
    }
  }
  const std::optional<Instant> giveback = giveback_at(index);
  if (!giveback || now < *giveback) return false;
  if (pool.move || giveback_limit_reached(now, index)) return false;
  const std::uint64_t decision = out_.new_decision();
  if (!vetted(index, {PoolEvent::giveback_due, decision, false})) return false;
  pool.givebacks.push_back(now);
  return fire(now, index, PoolEvent::giveback_due, decision);
}

// A pool that comes back each time it is given back is better off where it stays.
bool Engine::giveback_limit_reached(Instant now, PoolIndex index) {
  Pool& pool = pools_[index];
  const EnginePolicy& policy = config_.policy;
  std::erase_if(pool.givebacks, [&](Instant when) { return now - when >= policy.giveback_window; });
  const auto given = static_cast<int>(pool.givebacks.size());
  if (policy.giveback_limit == 0 || given < policy.giveback_limit) return false;
  pool.giveback_refused = true;
  record(
      now, Severity::warning, "giveback-limit", index, 0,
      fmt::format("{} stays here: it was automatically given back to {} {} within {:.0f} min and returned each time. "
                  "Find out why it fails on {}, then run: hapair giveback {}",
                  plan(index).name.view(), config_.partner.view(), given == 1 ? "once" : fmt::format("{} times", given),
                  ms_of(policy.giveback_window) / 60'000, config_.partner.view(), plan(index).name.view()));
  return true;
}

// Whether what a claim was made for still holds.
bool Engine::claim_carried(Instant now, PoolIndex index) const {
  const Verdict verdict = partner_.verdict();
  if (config_.policy.cluster_decides) return pools_[index].ordered && !partner_.responds();
  if (ownership_.reboot_awaited(index)) return true;
  switch (pools_[index].claim_cause) {
    case ClaimCause::force:
      // Without a fence there is only the end of its lease, and that never comes while it renews it in the same ring.
      return !by_quorum() || (config_.policy.fences && !pools_[index].fence_over) || !partner_.responds() ||
             !partner_in_ring();
    case ClaimCause::operator_: {
      const bool heard_again =
          pools_[index].claimed_in_silence && (verdict == Verdict::interconnect_lost || verdict == Verdict::leaving);
      return !partner_.responds() && verdict != Verdict::rebooted && !heard_again;
    }
    case ClaimCause::request:
      if (partner_.responds()) return false;
      break;
    case ClaimCause::verdict:
      if (inhibitions_.blocks_takeover() && !pools_[index].lease.claim_decided && !partner_.confirmed_down())
        return false;
      break;
  }
  const bool down = is_silent(verdict);
  const std::optional<Instant> due = partner_.down_at();
  return down || (due && now >= *due && !renews_at_corosync());
}

bool Engine::look_at_partner(Instant now, PoolIndex index) {
  const PartnerPool* partner = partner_.pool(index);
  if (partner == nullptr) return false;
  Pool& pool = pools_[index];
  // What runs of it must stop, maintenance or not: the table says so for what a new look finds.
  if (pool.held_back && ownership_.partner_runs_above(index)) {
    pool.held_back = false;
    take_sequence(now, index, pool.sequence.probe(now));
    return true;
  }
  const bool must_stop = pool.state == PoolState::starting || pool.state == PoolState::serving ||
                         (pool.state == PoolState::failed && now >= pool.since + kStopAgain);
  if (must_stop && ownership_.partner_runs_above(index) &&
      fire(now, index, PoolEvent::superseded, out_.new_decision())) {
    return true;
  }
  if (pool.state == PoolState::elsewhere || pool.state == PoolState::unsettled)
    ownership_.follow(index, pools_[index].state);
  const Epoch mine = store_.wanted(index).epoch;
  const bool remembers_more =
      partner->epoch > mine || (partner->epoch == mine && partner->owner == PoolOwner::publisher);
  if (pool.state == PoolState::serving && remembers_more && !ownership_.partner_runs_above(index) &&
      store_.leased(index)) {
    set_offered(now, index, false, "its epoch must be raised above the one that the partner has recorded");
  } else if (pool.state == PoolState::serving && remembers_more && !ownership_.partner_runs_above(index)) {
    // The partner remembers more than this node does: this node's record was lost once. It has the pool by proof, so
    // its epoch goes above.
    store_.edit(index).epoch = partner->epoch.next();
  }
  const std::uint64_t decision = begins_a_decision(pool.state) ? out_.next_decision() : pool.decision;
  const auto try_event = [&](bool condition, PoolEvent event) {
    if (!condition || !fire(now, index, event, decision)) return false;
    out_.use_decision(decision);
    return true;
  };
  const bool alive = partner_.responds();
  // Where a cluster's word moves pools too, what the partner said last may be untrue by now.
  const bool counts = alive || !config_.policy.cluster_decides;
  const bool offered =
      counts && TakeoverPermit::from_release(store_.wanted(index), *partner, ownership_.known_epoch(index)).has_value();
  if (try_event(offered, PoolEvent::partner_released)) return true;
  if (try_event(counts && !offered && ownership_.partner_holds(index, pools_[index].state), PoolEvent::partner_holds))
    return true;
  // Both were ordered: the home node's question goes first, as between two that ask.
  const bool asks_first = config_.policy.cluster_decides && partner->state == PoolState::asking && !at_home(index);
  const bool vacant = alive && !offered && !ownership_.partner_holds(index, pools_[index].state) &&
                      partner->claim.value() == 0 && !inhibitions_.in_maintenance() && !poisoned() && !asks_first;
  if (try_event(vacant, PoolEvent::partner_vacant)) return true;
  const bool answered = pool.state == PoolState::asking &&
                        TakeoverPermit::from_disclaimer(store_.wanted(index), *partner, ownership_.known_epoch(index),
                                                        *partner_.view(), config_.life, pool.asked_serial)
                            .has_value();
  if (try_event(answered, PoolEvent::partner_answered)) return true;
  const bool replied = partner_.view()->saw_life == config_.life && partner_.view()->saw_serial >= pool.asked_serial;
  if (try_event(pool.state == PoolState::requesting && partner->vetoes && replied, PoolEvent::partner_vetoes)) {
    return true;
  }
  // The cluster has told this node so, or is about to: of two orders the older one stands.
  const bool wanted = alive && wants_pool(*partner) && !(config_.policy.cluster_decides && pool.ordered);
  const bool now_at_once = partner->request == PoolRequest::hand_over_now;
  if (!wanted || now_at_once) pool.vetoes_request = false;
  if (pool.state != PoolState::serving) return try_event(wanted, PoolEvent::partner_wants);
  const bool asked_already = pool.move && (pool.move->ignore_vetoes || !now_at_once);
  if (!wanted || asked_already || pool.vetoes_request || fence_.in_flight()) return false;
  if (!vetted(index, {PoolEvent::partner_wants, decision, now_at_once})) {
    out_.use_decision(decision);
    return false;
  }
  return try_event(wanted, PoolEvent::partner_wants);
}

std::optional<Instant> Engine::giveback_at(PoolIndex index) const {
  const Pool& pool = pools_[index];
  const PartnerPool* partner = partner_.pool(index);
  if (pool.state != PoolState::serving || at_home(index) || !config_.policy.automatic_giveback ||
      inhibitions_.blocks_giveback() || lifecycle_.shutting_down() || fence_.in_flight() || pool.giveback_refused ||
      !(partner_.verdict() == Verdict::alive && partner_.ready()) || partner == nullptr || partner->failed_there ||
      partner->state != PoolState::elsewhere) {
    return std::nullopt;
  }
  const Instant due = std::max(partner_.assessment().since, pool.since) + config_.policy.giveback_stable;
  return pool.veto_until ? std::max(due, *pool.veto_until) : due;
}

// The longest that an orderly stop of the pool may take: resources may have to stop one after the other.
Duration Engine::stop_bound(PoolIndex index) const {
  Duration bound{};
  for (const ResourcePlan& resource : plan(index).resources) bound += resource.stop_timeout;
  return bound;
}

}  // namespace hapair::agent
