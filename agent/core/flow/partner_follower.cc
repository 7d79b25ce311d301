#include "agent/core/flow/partner_follower.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "agent/core/flow/pool_overlap.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/recovery_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/ownership/permit.h"

namespace hapair::agent {
namespace {

// After a failed stop of a pool that the partner runs.
constexpr Duration kStopRetry = std::chrono::seconds(5);

}  // namespace

PartnerFollower::PartnerFollower(Outbox& out, OwnershipStore& store, const InhibitionSet& inhibitions,
                                 const PoisonState& poison, const PartnerTracker& partner, PartnerOwnership& ownership,
                                 const Pools& pools, LeaseManager& leases, const Placement& placement,
                                 PlannedMoves& moves, PoolDriver& driver)
    : out_(out),
      store_(store),
      inhibitions_(inhibitions),
      poison_(poison),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      leases_(leases),
      placement_(placement),
      moves_(moves),
      driver_(driver) {}

bool PartnerFollower::follow(Instant now, PoolIndex pool) {
  if (!partner_.view()) return false;
  const PoolMachine& machine = pools_[pool];
  log_failed_stop(now, pool);
  note_agreed_usage(pool);
  if (ownership_.partner_runs_above(pool)) {
    if (yield_to_newer_owner(now, pool)) return true;
  } else if (machine.in(PoolState::serving)) {
    raise_epoch(now, pool);
  }
  if (machine.in(PoolState::elsewhere, PoolState::unsettled)) ownership_.follow(pool, machine.state());
  return negotiate(now, pool);
}

// The cluster may promote the pool after a restart of hapaird, when no status of the partner is left to compare with.
// A pair that has left the cluster drops the note, so that 0.2.0 can read its record again.
void PartnerFollower::note_agreed_usage(PoolIndex pool) {
  const std::uint16_t agreed =
      placement_.decides_takeovers() ? 0 : PoolOverlap{pools_[pool].config(), partner_, pools_}.agreed_usage(pool);
  if (store_.wanted(pool).agreed_usage != agreed) store_.edit(pool).agreed_usage = agreed;
}

// Once, however often the partner retries.
void PartnerFollower::log_failed_stop(Instant now, PoolIndex pool) {
  const PoolState state = partner_.pool(pool)->state;
  if (state == PoolState::stopping || state == PoolState::releasing) return;
  const bool failed = state == PoolState::failed;
  if (failed && !failure_logged_[pool]) out_.log(now, pool, pools_[pool].decision(), msg::PartnerStopFailed{});
  failure_logged_[pool] = failed;
}

bool PartnerFollower::yield_to_newer_owner(Instant now, PoolIndex pool) {
  const PoolMachine& machine = pools_[pool];
  // Even during maintenance, whatever a new probe finds must stop.
  if (machine.held_back() || machine.awaits_retry()) {
    driver_.probe(now, pool);
    return true;
  }
  const bool must_stop = machine.in(PoolState::starting, PoolState::serving) ||
                         (machine.in(PoolState::failed) && now >= machine.since() + kStopRetry);
  return must_stop && driver_.fire(now, pool, Trigger{PoolEvent::superseded, out_.new_decision()});
}

// The partner remembers a higher epoch if this node once lost its record. This node has the pool by proof, so its epoch
// goes above.
void PartnerFollower::raise_epoch(Instant now, PoolIndex pool) {
  const PartnerPool& theirs = *partner_.pool(pool);
  const Epoch mine = store_.wanted(pool).epoch;
  if (theirs.epoch < mine || (theirs.epoch == mine && theirs.owner != PoolOwner::publisher)) return;
  if (store_.leased(pool)) return leases_.give_up(now, pool, {msg::LeaseCause::epoch_behind});
  store_.edit(pool).epoch = theirs.epoch.next();
}

bool PartnerFollower::negotiate(Instant now, PoolIndex pool) {
  const PoolMachine& machine = pools_[pool];
  const PartnerPool& theirs = *partner_.pool(pool);
  const std::uint64_t decision = machine.at_rest() ? out_.next_decision() : machine.decision();
  const auto fire = [&](PoolEvent event, std::optional<TakeoverPermit> permit = {}) {
    if (!machine.handles(event) || !placement_.heeds(pool, event)) return false;
    if (!driver_.fire(now, pool, Trigger{event, decision, std::move(permit)})) return false;
    out_.use_decision(decision);
    return true;
  };
  const bool responds = partner_.responds();
  if (auto offer = ownership_.release_permit(pool)) {
    if (fire(PoolEvent::partner_released, std::move(offer))) return true;
  } else if (ownership_.partner_holds(pool, machine.state())) {
    if (fire(PoolEvent::partner_holds)) return true;
  } else if (responds && theirs.claim.value() == 0 && !inhibitions_.in_maintenance(pool) && !poison_.pending()) {
    // There is no point in asking while the partner asks and would go first.
    const bool yields = machine.in(PoolState::elsewhere) && ownership_.partner_holds(pool, PoolState::asking);
    if (!yields && fire(PoolEvent::partner_vacant)) return true;
  }
  if (machine.in(PoolState::asking)) {
    auto consent = ownership_.consent_permit(pool, machine.asked_serial());
    if (consent && fire(PoolEvent::partner_answered, std::move(consent))) return true;
  }
  const bool vetoed = machine.in(PoolState::requesting) && theirs.vetoes && partner_.has_seen(machine.asked_serial());
  if (vetoed && fire(PoolEvent::partner_vetoes)) return true;
  const bool wanted = responds && wants_pool(theirs) && placement_.heeds(pool, PoolEvent::partner_wants);
  return moves_.grant_request(pool, wanted, decision) && fire(PoolEvent::partner_wants);
}

void PartnerFollower::add_wakeups(Wakeup& wakeup, PoolIndex pool) const {
  if (pools_[pool].in(PoolState::failed) && ownership_.partner_runs_above(pool))
    wakeup.if_ahead(pools_[pool].since() + kStopRetry);
}

}  // namespace hapair::agent
