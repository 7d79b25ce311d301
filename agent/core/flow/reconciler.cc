#include "agent/core/flow/reconciler.h"

#include <cstdint>
#include <optional>

#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/check.h"

namespace hapair::agent {

Reconciler::Reconciler(Outbox& out, const Lifecycle& lifecycle, const PartnerTracker& partner,
                       PartnerOwnership& ownership, Pools& pools, LeaseManager& leases, const FenceCoordinator& fence,
                       Placement& placement, PlannedMoves& moves, PoolDriver& driver, ClaimDriver& claims,
                       PartnerFollower& follower)
    : out_(out),
      lifecycle_(lifecycle),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      leases_(leases),
      fence_(fence),
      placement_(placement),
      moves_(moves),
      driver_(driver),
      claims_(claims),
      follower_(follower) {}

void Reconciler::reconcile(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    int rounds = 0;
    while (advance(now, i)) HAPAIR_CHECK(++rounds < 16, "the transition table runs in a circle");
    ownership_.note_asking_boot(i, pools_[i].state());
  }
}

// In order of precedence.
bool Reconciler::advance(Instant now, PoolIndex pool) {
  if (follow_lease(now, pool)) return true;
  if (follower_.follow(now, pool)) return true;
  if (claims_.follow_reboot(now, pool)) return true;
  if (driver_.fire(now, pool, placement_.follow_order(now, pool))) return true;
  if (follow_shutdown(now, pool)) return true;
  if (claims_.claim_if_down(now, pool)) return true;
  if (claims_.review_claim(now, pool)) return true;
  if (follow_timeout(now, pool)) return true;
  return driver_.fire(now, pool, moves_.due_giveback(now, pool));
}

bool Reconciler::follow_lease(Instant now, PoolIndex pool) {
  leases_.update(now, pool);
  if (pools_[pool].awaits_lease() && !leases_.expired(now, pool)) {
    driver_.probe(now, pool);
    return true;
  }
  const std::optional<msg::LeaseLost> loss = leases_.take_loss(now, pool);
  const std::uint64_t decision = out_.next_decision();
  if (!loss || !driver_.fire(now, pool, Trigger{PoolEvent::lease_lost, decision})) return false;
  out_.use_decision(decision);
  out_.log(now, pool, decision, *loss);
  return true;
}

bool Reconciler::follow_shutdown(Instant now, PoolIndex pool) {
  if (!lifecycle_.shutting_down()) return false;
  // No pool goes to a partner that a power-off may still reach.
  const bool keeps =
      pools_[pool].in(PoolState::serving, PoolState::starting) && fence_.in_flight() && partner_.responds();
  return !keeps && driver_.fire(now, pool, PoolEvent::shutdown);
}

bool Reconciler::follow_timeout(Instant now, PoolIndex pool) {
  PoolMachine& machine = pools_[pool];
  if (!machine.take_timeout(now)) return false;
  const bool released = machine.in(PoolState::released);
  if (released) moves_.refuse_giveback(pool);
  if (driver_.fire(now, pool, PoolEvent::bound_passed)) return true;
  if (released) out_.log(now, pool, machine.decision(), msg::ReleaseNotTaken{});
  return false;
}

bool Reconciler::claim_holds(PoolIndex pool) const {
  return pools_[pool].in(PoolState::fencing) && placement_.claim_holds(lifecycle_.last_step(), pool);
}

void Reconciler::poll_leases(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) leases_.poll_pool(now, i, claim_holds(i));
  leases_.poll_node(now);
}

void Reconciler::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    pools_[i].add_wakeups(wakeup);
    leases_.add_wakeups(wakeup, i, claim_holds(i));
    follower_.add_wakeups(wakeup, i);
    claims_.add_wakeups(wakeup, i);
    if (!moves_.pending(i)) wakeup.at(moves_.giveback_at(i));
  }
}

}  // namespace hapair::agent
