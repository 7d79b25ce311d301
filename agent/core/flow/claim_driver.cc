#include "agent/core/flow/claim_driver.h"

#include <optional>
#include <utility>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

ClaimDriver::ClaimDriver(Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store,
                         const PartnerTracker& partner, const PartnerOwnership& ownership, Pools& pools,
                         const LeaseBasis& basis, const LeaseSource& source, const FenceCoordinator& fence,
                         const Placement& placement, PoolDriver& driver, const FenceRules& rules)
    : out_(out),
      lifecycle_(lifecycle),
      store_(store),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      basis_(basis),
      source_(source),
      fence_(fence),
      placement_(placement),
      driver_(driver),
      rules_(rules) {}

bool ClaimDriver::follow_reboot(Instant now, PoolIndex pool) {
  const PoolMachine& machine = pools_[pool];
  const bool boots = partner_.verdict() == Verdict::rebooted || partner_.verdict() == Verdict::panicked;
  if (boots && !machine.takeover_refused() && ownership_.partner_rebooted(pool) &&
      driver_.fire(now, pool, Trigger{PoolEvent::partner_rebooted, partner_.decision()})) {
    return true;
  }
  if (!machine.claims() || machine.awaits_write()) return false;
  if (auto permit = ownership_.reboot_permit(pool, machine.claim().written_at)) {
    return driver_.fire(now, pool, Trigger{PoolEvent::reboot_proved, machine.decision(), std::move(permit)});
  }
  // No reboot will prove the claim, so it needs another proof.
  return machine.in(PoolState::claiming) && !ownership_.reboot_awaited(pool) && placement_.claim_holds(now, pool) &&
         driver_.fire(now, pool, PoolEvent::durable);
}

bool ClaimDriver::claim_if_down(Instant now, PoolIndex pool) {
  const PoolMachine& machine = pools_[pool];
  // A partner that counts as down but still responds has the request's timeout to answer.
  if (machine.in(PoolState::asking, PoolState::requesting) && partner_.responds()) return false;
  const std::optional<Instant> down_at = partner_.down_at();
  // With the links cut, a question gets no answer, and an operator must know.
  const bool cut_off = machine.in(PoolState::asking) && partner_.verdict() == Verdict::interconnect_lost;
  if (!cut_off && (!down_at || now < *down_at)) return false;
  if (takes_over(pool)) {
    if (machine.takeover_refused()) return false;
    if (!rules_.provable(pool) && driver_.may_take_automatically(pool)) {
      refuse_unprovable(now, pool);
      return false;
    }
  }
  return driver_.fire(now, pool, Trigger{PoolEvent::partner_down, partner_.decision()});
}

bool ClaimDriver::claim_if_stuck(Instant now, PoolIndex pool) {
  const PoolMachine& machine = pools_[pool];
  if (!partner_.wants_fence(pool) || machine.takeover_refused() || !rules_.has_devices()) return false;
  const std::uint64_t decision = out_.next_decision();
  if (!driver_.fire(now, pool, Trigger{PoolEvent::partner_stuck, decision})) return false;
  out_.use_decision(decision);
  return true;
}

bool ClaimDriver::takes_over(PoolIndex pool) const {
  return pools_[pool].in(PoolState::elsewhere, PoolState::released) ||
         (pools_[pool].in(PoolState::unsettled) && partner_.status().heard());
}

void ClaimDriver::refuse_unprovable(Instant now, PoolIndex pool) {
  const PoolDurable& record = store_.durable(pool);
  const bool armed = record.armed.value() != 0 && record.armed == record.epoch;
  const msg::NoProof cause{armed && basis_.digest() == 0, source_.partner_keeps_lease(), basis_.problem()};
  pools_[pool].refuse_takeover();
  pools_[pool].explain(out_.render(cause));
  out_.log(now, pool, partner_.decision(), msg::TakeoverUnprovable{cause});
}

bool ClaimDriver::review_claim(Instant now, PoolIndex pool) {
  const PoolMachine& machine = pools_[pool];
  if (!machine.claims()) return false;
  if (!fence_.in_flight() && !placement_.claim_holds(now, pool) && driver_.fire(now, pool, PoolEvent::partner_back))
    return true;
  if (auto permit = source_.expiry_permit(now, pool)) {
    return driver_.fire(now, pool, Trigger{PoolEvent::lease_expired, machine.decision(), std::move(permit)});
  }
  // A node that shuts down waits neither for a disk nor for its turn to fence.
  return lifecycle_.shutting_down() && machine.in(PoolState::fencing) && !fence_.in_flight() &&
         !rules_.needs_fence(now, pool) && !source_.claim_committed(pool) &&
         driver_.fire(now, pool, PoolEvent::fence_given_up);
}

void ClaimDriver::add_wakeups(Wakeup& wakeup, PoolIndex pool) const {
  const PoolMachine& machine = pools_[pool];
  const bool automatic = takes_over(pool) && !machine.takeover_refused();
  if (automatic || machine.in(PoolState::asking, PoolState::requesting)) wakeup.if_ahead(partner_.down_at());
}

}  // namespace hapair::agent
