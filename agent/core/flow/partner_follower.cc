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

// The delay before a failed stop is retried, if the partner also runs the pool.
constexpr Duration kStopRetry = std::chrono::seconds(5);

}  // namespace

bool PartnerFollower::follow(Instant now, PoolIndex pool, PoolWait& wait) {
  if (!view_.partner.view()) return false;
  const PoolMachine& machine = view_.pools[pool];
  log_failed_stop(now, pool);
  note_agreed_usage(pool);
  if (ownership_.partner_runs_above(pool)) {
    if (yield_to_newer_owner(now, pool, wait)) return true;
  } else if (machine.in(PoolState::serving)) {
    raise_epoch(pool);
  } else if (machine.in(PoolState::released)) {
    raise_offer(pool);
  }
  if (machine.in(PoolState::elsewhere, PoolState::unsettled)) ownership_.follow(pool, machine.state());
  return negotiate(now, pool);
}

// Stores the comparison, because Pacemaker may promote the pool after hapaird restarts without the partner's status.
void PartnerFollower::note_agreed_usage(PoolIndex pool) {
  const std::uint16_t agreed =
      view_.placement().decides_takeovers()
          ? 0
          : PoolOverlap{view_.pools[pool].config(), view_.partner, view_.pools}.agreed_usage(pool);
  if (store_.wanted(pool).agreed_usage != agreed) store_.edit(pool).agreed_usage = agreed;
}

// Logs the partner's failed stop once, however often the partner retries it.
void PartnerFollower::log_failed_stop(Instant now, PoolIndex pool) {
  const PoolState state = view_.partner.pool(pool)->state;
  if (state == PoolState::stopping || state == PoolState::releasing) return;
  const bool failed = state == PoolState::failed;
  // At rest, the pool's last decision is an old one that has nothing to do with this stop.
  const PoolMachine& machine = view_.pools[pool];
  if (failed && !failure_logged_[pool]) {
    out_.log(now, pool, machine.in(PoolState::elsewhere) ? 0 : machine.decision(),
             msg::PartnerStopFailed{.served_here = machine.in(PoolState::serving)});
  }
  failure_logged_[pool] = failed;
}

bool PartnerFollower::yield_to_newer_owner(Instant now, PoolIndex pool, PoolWait& wait) {
  const PoolMachine& machine = view_.pools[pool];
  // The partner runs the pool, so probe again and stop whatever runs here, even during maintenance.
  if (machine.held_back() || machine.awaits_retry()) {
    driver_.probe(now, pool);
    return true;
  }
  const bool must_stop = machine.in(PoolState::starting, PoolState::serving) ||
                         (machine.in(PoolState::failed) && !wait.until(now, machine.since() + kStopRetry));
  return must_stop && driver_.fire(now, pool, Trigger{PoolEvent::superseded, out_.new_decision()});
}

// If this node once lost its ownership record, the partner may remember a higher epoch. This node serves the pool with
// a valid permit, so it raises its epoch above the partner's.
void PartnerFollower::raise_epoch(PoolIndex pool) {
  const PartnerPool& theirs = *view_.partner.pool(pool);
  const Epoch mine = store_.wanted(pool).epoch;
  if (theirs.epoch < mine || (theirs.epoch == mine && theirs.owner != PoolOwner::publisher)) return;
  store_.edit(pool).epoch = theirs.epoch.next();
}

// The partner ignores an offer below its own epoch. It may have one without the pool, after both nodes have rebooted.
void PartnerFollower::raise_offer(PoolIndex pool) {
  const PartnerPool& theirs = *view_.partner.pool(pool);
  if (theirs.owner == PoolOwner::reader && theirs.claim.value() == 0 && theirs.epoch > store_.wanted(pool).epoch)
    store_.edit(pool).epoch = theirs.epoch;
}

bool PartnerFollower::negotiate(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  const PartnerPool& theirs = *view_.partner.pool(pool);
  const std::uint64_t decision = machine.at_rest() ? out_.next_decision() : machine.decision();
  const auto fire = [&](PoolEvent event, std::optional<TakeoverPermit> permit = {}) {
    if (!machine.handles(event) || !view_.placement().heeds(pool, event)) return false;
    if (!driver_.fire(now, pool, Trigger{event, decision, std::move(permit)})) return false;
    out_.use_decision(decision);
    return true;
  };
  const bool responds = view_.partner.responds();
  const bool credible = view_.agreement.accepts_partners_word(now, pool);
  if (auto offer = ownership_.release_permit(pool)) {
    if (credible && fire(PoolEvent::partner_released, std::move(offer))) return true;
  } else if (ownership_.partner_holds(pool, machine.state())) {
    if (fire(PoolEvent::partner_holds)) return true;
  } else if (responds && theirs.claim.value() == 0 && !view_.inhibitions.in_maintenance(pool) &&
             !view_.poison.pending()) {
    // Do not ask for consent while the partner is asking too and has priority.
    const bool yields = machine.in(PoolState::elsewhere) && ownership_.partner_holds(pool, PoolState::asking);
    if (!yields && fire(PoolEvent::partner_vacant)) return true;
  }
  if (machine.in(PoolState::asking)) {
    auto consent = ownership_.consent_permit(pool, machine.asked_serial());
    if (consent && credible && fire(PoolEvent::partner_answered, std::move(consent))) return true;
  }
  const bool vetoed =
      machine.in(PoolState::requesting) && theirs.vetoes && view_.partner.has_seen(machine.asked_serial());
  if (vetoed && fire(PoolEvent::partner_vetoes)) return true;
  const bool wanted = responds && wants_pool(theirs) && view_.placement().heeds(pool, PoolEvent::partner_wants);
  return moves_.grant_request(pool, wanted, decision) && fire(PoolEvent::partner_wants);
}

}  // namespace hapair::agent
