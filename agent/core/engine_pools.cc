// The transition table at work: which events hold for a pool now, which row they take, and what entering a state does.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

using heartbeat::Verdict;

// States in which what the partner's page says begins something; in the others it belongs to what is under way. That
// the partner has taken a released pool is the end of the release.
bool begins_a_decision(PoolState from) {
  return from == PoolState::unsettled || from == PoolState::elsewhere || from == PoolState::serving ||
         from == PoolState::failed;
}

}  // namespace

// Events that are states of the world, looked at after every step until nothing more follows from them.
void Engine::settle(Instant now) {
  if (inhibitions_.end_expired(now)) driver_.apply_maintenance(now);
  contact_.update(now);
  fencing_.resume(now);
  obey_poison(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    int rounds = 0;
    while (settle_pool(now, i)) HAPAIR_CHECK(++rounds < 16, "the transition table runs in a circle");
    ownership_.note_asking_boot(i, pools_[i].state());
  }
  obey_poison(now);
  fencing_.settle(now);
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    leases_.poll_pool(now, i, pools_[i].in(PoolState::fencing) && placement_->claim_holds(now, i));
  }
  leases_.poll_node(now);
  placement_->notify_cluster(now);
  leases_.log_left_under_lease(now);
  tell_what_is_waited_for(now);
}

bool Engine::settle_pool(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  if (settle_lease(now, index)) return true;
  if (look_at_partner(now, index) || look_for_reboot(now, index) || follow_cluster(now, index)) return true;
  // No pool goes to a partner that a power-off may still reach.
  const bool runs = pool.state() == PoolState::serving || pool.state() == PoolState::starting;
  const bool keeps = runs && fence_.in_flight() && partner_.responds();
  if (lifecycle_.shutting_down() && !keeps && driver_.fire(now, index, Trigger{PoolEvent::shutdown, pool.decision()}))
    return true;
  const std::optional<Instant> down = partner_.down_at();
  // One that answers although it counts as down has its bound to answer in.
  const bool asked = pool.state() == PoolState::asking || pool.state() == PoolState::requesting;
  const bool waits = asked && partner_.responds();
  const bool by_itself = takes_by_itself(pool.state());
  if (down && now >= *down && !waits && !(by_itself && pool.takeover_refused())) {
    if (by_itself && driver_.may_take_automatically(index) && !rules_.provable(index)) {
      refuse_unprovable(now, index);
    } else if (driver_.fire(now, index, Trigger{PoolEvent::partner_down, partner_.decision()})) {
      return true;
    }
  }
  // Cut off, and not heard over a disk: the question is not answered by that, and an operator is to know.
  if (pool.state() == PoolState::asking && partner_.verdict() == Verdict::interconnect_lost && !waits &&
      driver_.fire(now, index, Trigger{PoolEvent::partner_down, partner_.decision()})) {
    return true;
  }
  const bool claims = pool.state() == PoolState::claiming || pool.state() == PoolState::fencing;
  if (claims && !fence_.in_flight() && !placement_->claim_holds(now, index) &&
      driver_.fire(now, index, Trigger{PoolEvent::partner_back, pool.decision()})) {
    return true;
  }
  if (take_expiry(now, index)) return true;
  // A node that shuts down waits neither for a disk nor for its turn to fence.
  if (lifecycle_.shutting_down() && pool.state() == PoolState::fencing && !fence_.in_flight() &&
      !rules_.needs_fence(now, index) && !source_->claim_committed(index) &&
      driver_.fire(now, index, Trigger{PoolEvent::fence_given_up, pool.decision()})) {
    return true;
  }
  if (pool.take_timeout(now)) {
    if (pool.state() == PoolState::released) moves_.refuse_giveback(index);
    if (driver_.fire(now, index, Trigger{PoolEvent::bound_passed, pool.decision()})) return true;
    if (pool.state() == PoolState::released) {
      record(now, Severity::error, "needs-operator", index, pool.decision(),
             fmt::format("{}: released, but {} did not take it, so no node serves it. Repair the cause, then run: "
                         "hapair takeover {}",
                         plan(index).name.view(), config_.partner.view(), plan(index).name.view()));
    }
  }
  const auto giveback = moves_.due_giveback(now, index);
  return giveback && driver_.fire(now, index, Trigger{giveback->event, giveback->decision});
}

bool Engine::look_at_partner(Instant now, PoolIndex index) {
  const PartnerPool* partner = partner_.pool(index);
  if (partner == nullptr) return false;
  PoolMachine& pool = pools_[index];
  // What runs of it must stop, maintenance or not: the table says so for what a new look finds.
  if (pool.held_back() && ownership_.partner_runs_above(index)) {
    driver_.fire(now, index, pool.probe(now));
    return true;
  }
  const bool must_stop = pool.state() == PoolState::starting || pool.state() == PoolState::serving ||
                         (pool.state() == PoolState::failed && now >= pool.since() + kStopAgain);
  if (must_stop && ownership_.partner_runs_above(index) &&
      driver_.fire(now, index, Trigger{PoolEvent::superseded, out_.new_decision()})) {
    return true;
  }
  if (pool.state() == PoolState::elsewhere || pool.state() == PoolState::unsettled)
    ownership_.follow(index, pools_[index].state());
  const Epoch mine = store_.wanted(index).epoch;
  const bool remembers_more =
      partner->epoch > mine || (partner->epoch == mine && partner->owner == PoolOwner::publisher);
  if (pool.state() == PoolState::serving && remembers_more && !ownership_.partner_runs_above(index) &&
      store_.leased(index)) {
    leases_.give_up(now, index, {msg::LeaseCause::epoch_behind});
  } else if (pool.state() == PoolState::serving && remembers_more && !ownership_.partner_runs_above(index)) {
    // The partner remembers more than this node does: this node's record was lost once. It has the pool by proof, so
    // its epoch goes above.
    store_.edit(index).epoch = partner->epoch.next();
  }
  const std::uint64_t decision = begins_a_decision(pool.state()) ? out_.next_decision() : pool.decision();
  const auto try_event = [&](bool condition, PoolEvent event) {
    if (!condition) return false;
    auto permit = event == PoolEvent::partner_answered ? ownership_.consent_permit(index, pool.asked_serial())
                                                       : ownership_.release_permit(index);
    if (!driver_.fire(now, index, Trigger{event, decision, std::move(permit)})) return false;
    out_.use_decision(decision);
    return true;
  };
  const bool alive = partner_.responds();
  // Where a cluster's word moves pools too, what the partner said last may be untrue by now.
  const bool counts = alive || placement_->decides_takeovers();
  const bool offered =
      counts && TakeoverPermit::from_release(store_.wanted(index), *partner, ownership_.known_epoch(index)).has_value();
  if (try_event(offered, PoolEvent::partner_released)) return true;
  if (try_event(counts && !offered && ownership_.partner_holds(index, pools_[index].state()), PoolEvent::partner_holds))
    return true;
  // Both were ordered: the home node's question goes first, as between two that ask.
  const bool asks_first = !placement_->decides_takeovers() && partner->state == PoolState::asking && !at_home(index);
  const bool vacant = alive && !offered && !ownership_.partner_holds(index, pools_[index].state()) &&
                      partner->claim.value() == 0 && !inhibitions_.in_maintenance() && !poison_.pending() &&
                      !asks_first;
  if (try_event(vacant, PoolEvent::partner_vacant)) return true;
  const bool answered = pool.state() == PoolState::asking &&
                        TakeoverPermit::from_disclaimer(store_.wanted(index), *partner, ownership_.known_epoch(index),
                                                        *partner_.view(), config_.life, pool.asked_serial())
                            .has_value();
  if (try_event(answered, PoolEvent::partner_answered)) return true;
  const bool replied = partner_.view()->saw_life == config_.life && partner_.view()->saw_serial >= pool.asked_serial();
  if (try_event(pool.state() == PoolState::requesting && partner->vetoes && replied, PoolEvent::partner_vetoes)) {
    return true;
  }
  // The cluster has told this node so, or is about to: of two orders the older one stands.
  const bool wanted = alive && wants_pool(*partner) &&
                      !(!placement_->decides_takeovers() && (placement_->order(index) == ClusterOrder::promoted));
  return try_event(moves_.grant_request(index, wanted, decision), PoolEvent::partner_wants);
}

}  // namespace hapair::agent
