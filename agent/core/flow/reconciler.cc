#include "agent/core/flow/reconciler.h"

#include <cstdint>
#include <optional>

#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/check.h"

namespace hapair::agent {

void Reconciler::reconcile(Instant now) {
  stops_.escalate(now);
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    driver_.expire_failures(now, i);
    clear_blameless_failure(i);
    int rounds = 0;
    while (advance(now, i)) HAPAIR_CHECK(++rounds < 16, "the transition table runs in a circle");
  }
  node_lease_.run(now);
  stops_.escalate(now);
}

// A failure does not count against this node if the partner has taken its disks, while its copy or client network was
// unusable, or if it lacked a disk or program. Their own state keeps the pool away for as long as necessary.
// Another cause shows at the next start.
void Reconciler::clear_blameless_failure(PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  const bool cut_off = view_.network.cut_off(pool);
  const bool unready = view_.publisher.unready(pool);
  if (machine.in(PoolState::acquiring, PoolState::serving)) impaired_.reset(pool);
  if (machine.in(PoolState::acquiring, PoolState::starting, PoolState::stopping) &&
      (cut_off || !view_.copies.eligible(pool)))
    impaired_.set(pool);
  // The readiness check may notice the cause only after the failure.
  if (unready && (machine.in(PoolState::starting) || machine.failed_here())) impaired_.set(pool);
  // Such a node still accepts a pool that nobody serves, so it keeps its retry pause until the repair.
  const bool excused = impaired_[pool] && !cut_off && !unready &&
                       machine.in(PoolState::elsewhere, PoolState::released) && !machine.disk_refused();
  const bool by_disks = view_.config.pools[pool].reserves_disks && view_.ownership.partner_claimed(pool);
  if (machine.failed_here() && (excused || by_disks)) driver_.clear_failure(pool);
  if (excused) impaired_.reset(pool);
}

// Tries the rules in order of precedence, until one changes the pool's state.
bool Reconciler::advance(Instant now, PoolIndex pool) {
  waits_[pool].restart();
  if (follow_lease(now, pool)) return true;
  if (follow_stop(now, pool)) return true;
  if (follower_.follow(now, pool, waits_[pool])) return true;
  if (claims_.resume_kept(now, pool)) return true;
  if (claims_.follow_proof(now, pool)) return true;
  if (driver_.fire(now, pool, placement_.follow_order(now, pool, waits_[pool]))) return true;
  if (follow_shutdown(now, pool)) return true;
  if (claims_.claim_if_down(now, pool)) return true;
  if (claims_.claim_if_stuck(now, pool)) return true;
  if (claims_.review_claim(now, pool)) return true;
  if (follow_timeout(now, pool)) return true;
  if (stops_.follow(now, pool)) return true;
  if (follow_retry(now, pool)) return true;
  if (placement_.decides_takeovers() && driver_.fire(now, pool, moves_.due_network_move(now, pool))) return true;
  if (driver_.fire(now, pool, moves_.due_copy_move(now, pool))) return true;
  if (driver_.fire(now, pool, moves_.due_offer(pool))) return true;
  return driver_.fire(now, pool, moves_.due_giveback(now, pool));
}

bool Reconciler::follow_lease(Instant now, PoolIndex pool) {
  leases_.update(now, pool);
  const bool may_start = view_.node_lease.allows_start(now, pool);
  const bool written = view_.pools[pool].in(PoolState::acquiring) && !view_.pools[pool].awaits_write();
  if (written && may_start) return driver_.fire(now, pool, PoolEvent::durable);
  if (view_.pools[pool].awaits_lease() && may_start) {
    driver_.probe(now, pool);
    return true;
  }
  if (view_.pools[pool].awaits_lease() && !view_.node_lease.allows_permit(now, pool)) waits_[pool].add(Wait::own_lease);
  const std::optional<msg::LeaseLost> loss = node_lease_.loss(now, pool);
  if (!loss) return false;
  const std::uint64_t decision = out_.next_decision();
  const bool stop_begins = driver_.fire(now, pool, Trigger{PoolEvent::lease_lost, decision});
  if (!stop_begins && !view_.pools[pool].stop_awaits_start()) return false;
  driver_.hurry_starts(pool);
  out_.use_decision(decision);
  out_.log(now, pool, decision, *loss);
  return true;
}

bool Reconciler::follow_stop(Instant now, PoolIndex pool) {
  if (!view_.inhibitions.stopped(pool)) return false;
  if (view_.pools[pool].start_postponed()) {
    driver_.probe(now, pool);
    return true;
  }
  const std::uint64_t decision = out_.next_decision();
  if (!driver_.fire(now, pool, Trigger{PoolEvent::operator_stop, decision})) return false;
  out_.use_decision(decision);
  return true;
}

bool Reconciler::follow_shutdown(Instant now, PoolIndex pool) {
  if (!view_.lifecycle.shutting_down()) return false;
  // Do not hand a pool to a partner that a pending fence may still power off.
  const bool keeps = view_.pools[pool].in(PoolState::serving, PoolState::starting) &&
                     view_.may_switch_off_partner(view_.fence) && view_.partner.responds();
  if (view_.pools[pool].awaits_retry() && !view_.inhibitions.hands_over(pool)) return false;
  return !keeps && driver_.fire(now, pool, PoolEvent::shutdown);
}

bool Reconciler::follow_timeout(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  const bool released = machine.in(PoolState::released);
  if (!driver_.take_timeout(now, pool)) {
    // An offer that has timed out is taken back as soon as this node may try again.
    const bool lapsed = released && !machine.has_timeout() && placement_.offer_timeout();
    return lapsed && !view_.inhibitions.in_maintenance(pool) && driver_.fire(now, pool, PoolEvent::bound_passed);
  }
  // A partner that reports a failure has said why it does not take the pool, and will say when that has ended.
  const PartnerPool* theirs = view_.partner.pool(pool);
  if (released && (theirs == nullptr || !theirs->failed_there)) moves_.on_release_not_taken(now, pool);
  if (driver_.fire(now, pool, PoolEvent::bound_passed)) return true;
  if (released) out_.log(now, pool, machine.decision(), msg::ReleaseNotTaken{});
  return false;
}

bool Reconciler::follow_retry(Instant now, PoolIndex pool) {
  if (!view_.pools[pool].awaits_retry() || view_.inhibitions.in_maintenance(pool) || view_.lifecycle.shutting_down())
    return false;
  if (view_.partner_can_take(pool)) return driver_.fire(now, pool, PoolEvent::partner_able);
  if (view_.pools[pool].backs_off(now)) return false;
  driver_.probe(now, pool);
  return true;
}

bool Reconciler::claim_holds(PoolIndex pool) const {
  return view_.pools[pool].in(PoolState::fencing) && placement_.claim_holds(view_.lifecycle.last_step(), pool) &&
         view_.proof_for(pool) == nullptr && !doubts_this_node(view_.rules.decide(view_.lifecycle.last_step(), pool));
}

void Reconciler::poll_leases(Instant now) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) leases_.poll_pool(now, i, claim_holds(i));
  leases_.poll_node(now);
}

void Reconciler::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    view_.pools[i].add_wakeups(wakeup);
    leases_.add_wakeups(wakeup, i);
    wakeup.at(waits_[i].due());
    if (!moves_.pending(i)) wakeup.at(moves_.giveback_at(i));
    wakeup.if_ahead(moves_.network_move_at(i));
    wakeup.if_ahead(moves_.copy_move_at(i));
  }
  node_lease_.add_wakeups(wakeup);
  stops_.add_wakeups(wakeup);
}

}  // namespace hapair::agent
