#include "agent/core/flow/claim_driver.h"

#include <optional>
#include <utility>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

bool ClaimDriver::follow_reboot(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  const bool boots = view_.partner.verdict() == Verdict::rebooted || view_.partner.verdict() == Verdict::panicked;
  if (boots && !machine.takeover_refused() && view_.ownership.partner_rebooted(pool) &&
      driver_.fire(now, pool, Trigger{PoolEvent::partner_rebooted, view_.partner.decision()})) {
    return true;
  }
  if (!machine.claims() || machine.awaits_write()) return false;
  if (auto permit = view_.ownership.reboot_permit(pool, machine.claim().written_at)) {
    return driver_.fire(now, pool, Trigger{PoolEvent::reboot_proved, machine.decision(), std::move(permit)});
  }
  // No reboot will prove the claim, so it needs another proof.
  return machine.in(PoolState::claiming) && !view_.ownership.reboot_awaited(pool) &&
         view_.placement().claim_holds(now, pool) && driver_.fire(now, pool, PoolEvent::durable);
}

bool ClaimDriver::claim_if_down(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  // A partner that counts as down but still responds has the request's timeout to answer.
  if (machine.in(PoolState::asking, PoolState::requesting) && view_.partner.responds()) return false;
  const std::optional<Instant> down_at = view_.partner.down_at();
  // With all links cut, the partner cannot answer a request for consent. Stop asking, so that status shows this.
  const bool cut_off = machine.in(PoolState::asking) && view_.partner.verdict() == Verdict::interconnect_lost;
  if (!cut_off && (!down_at || now < *down_at)) return false;
  if (takes_over(pool)) {
    if (machine.takeover_refused()) return false;
    if (!view_.rules.provable(pool) && view_.may_take_automatically(pool)) {
      refuse_unprovable(now, pool);
      return false;
    }
  }
  return driver_.fire(now, pool, Trigger{PoolEvent::partner_down, view_.partner.decision()});
}

bool ClaimDriver::claim_if_stuck(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  if (!view_.partner.wants_fence(pool) || machine.takeover_refused() || !view_.config.policy.fences) return false;
  const std::uint64_t decision = out_.next_decision();
  if (!driver_.fire(now, pool, Trigger{PoolEvent::partner_stuck, decision})) return false;
  out_.use_decision(decision);
  return true;
}

bool ClaimDriver::takes_over(PoolIndex pool) const {
  return view_.pools[pool].in(PoolState::elsewhere, PoolState::released) ||
         (view_.pools[pool].in(PoolState::unsettled) && view_.partner.status().heard());
}

void ClaimDriver::refuse_unprovable(Instant now, PoolIndex pool) {
  const PoolDurable& record = view_.store.durable(pool);
  const bool armed = record.armed.value() != 0 && record.armed == record.epoch;
  const msg::NoProof cause{armed && view_.basis.digest() == 0, view_.source().partner_keeps_lease(),
                           view_.basis.problem()};
  driver_.refuse_takeover(pool);
  driver_.explain(pool, out_.render(cause));
  out_.log(now, pool, view_.partner.decision(), msg::TakeoverUnprovable{cause});
}

bool ClaimDriver::review_claim(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  if (!machine.claims()) return false;
  if (!view_.fence.in_flight() && !view_.placement().claim_holds(now, pool) &&
      driver_.fire(now, pool, PoolEvent::partner_back))
    return true;
  if (auto permit = view_.source().expiry_permit(now, pool)) {
    return driver_.fire(now, pool, Trigger{PoolEvent::lease_expired, machine.decision(), std::move(permit)});
  }
  // During a shutdown, give the claim up instead of waiting for the mailbox disks or a turn to fence.
  return view_.lifecycle.shutting_down() && machine.in(PoolState::fencing) && !view_.fence.in_flight() &&
         !wants_fence(view_.rules.decide(now, pool)) && !view_.source().claim_committed(pool) &&
         driver_.fire(now, pool, PoolEvent::fence_given_up);
}

void ClaimDriver::add_wakeups(Wakeup& wakeup, PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  const bool automatic = takes_over(pool) && !machine.takeover_refused();
  if (automatic || machine.in(PoolState::asking, PoolState::requesting)) wakeup.if_ahead(view_.partner.down_at());
}

}  // namespace hapair::agent
