#include "agent/core/flow/claim_driver.h"

#include <optional>
#include <utility>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

PoolEvent event_of(ProofSource source) {
  return source == ProofSource::reboot  ? PoolEvent::reboot_proved
         : source == ProofSource::lease ? PoolEvent::lease_expired
                                        : PoolEvent::fence_confirmed;
}

}  // namespace

bool ClaimDriver::has_lease(Instant now, PoolIndex pool) {
  if (view_.node_lease.allows_permit(now, pool)) return true;
  waits_[pool].add(Wait::own_lease);
  return false;
}

bool ClaimDriver::resume_kept(Instant now, PoolIndex pool) {
  if (view_.partner.responds() || view_.partner.verdict() == Verdict::unknown ||
      !view_.placement().decides_takeovers() || view_.inhibitions.in_maintenance(pool) || !view_.store.kept(pool) ||
      !has_lease(now, pool))
    return false;
  std::optional<TakeoverPermit> permit = view_.ownership.kept_permit(pool);
  const std::uint64_t decision = out_.next_decision();
  if (!permit || !driver_.fire(now, pool, Trigger{PoolEvent::still_owned, decision, std::move(permit)})) return false;
  out_.use_decision(decision);
  return true;
}

bool ClaimDriver::follow_proof(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  const DownProof* proof = view_.proof_for(pool);
  const bool may_take = proof != nullptr && has_lease(now, pool);
  if (!machine.claims()) {
    if (proof == nullptr || machine.disk_refused()) return false;
    const bool rebooted = proof->source == ProofSource::reboot && machine.handles(PoolEvent::partner_rebooted);
    if (!rebooted && !view_.placement().decides_takeovers()) return false;
    return driver_.fire(
        now, pool, Trigger{rebooted ? PoolEvent::partner_rebooted : PoolEvent::partner_down, view_.partner.decision()});
  }
  if (machine.awaits_write()) return false;
  if (may_take && (!view_.config.pools[pool].reserves_disks || view_.signs.confirms(*proof, machine.since())) &&
      take(now, pool, *proof))
    return true;
  return machine.in(PoolState::claiming) && view_.placement().claim_holds(now, pool) &&
         driver_.fire(now, pool, PoolEvent::durable);
}

bool ClaimDriver::take(Instant now, PoolIndex pool, const DownProof& proof) {
  const PoolMachine& machine = view_.pools[pool];
  const bool alone = view_.partner.contact().alone() && machine.claim().automatic();
  if (!view_.copies.eligible(pool) || !driver_.fire(now, pool,
                                                    Trigger{event_of(proof.source), machine.decision(),
                                                            view_.ownership.proof_permit(now, pool, proof)}))
    return false;
  if (alone) out_.log(now, pool, machine.decision(), msg::TakenAlone{});
  return true;
}

// A node that starts alone gives its partner some time to appear.
void ClaimDriver::await_report(Instant now, PoolIndex pool) {
  PoolWait& wait = waits_[pool];
  const LastContact& contact = view_.partner.contact();
  if (contact.alone() && !view_.pools[pool].may_run()) wait.until(now, contact.wait_ends());
  if (view_.partner.responds() || view_.partner.proven_down()) return;
  if (view_.pools[pool].in(PoolState::probing, PoolState::unsettled, PoolState::asking)) wait.add(Wait::partner_report);
  if (contact.alone() && now < contact.wait_ends() && view_.config.policy.has_mailbox &&
      view_.rules.lease_decides_alone(now) && view_.may_take_automatically(pool))
    wait.add(Wait::time_alone);
}

bool ClaimDriver::claim_if_down(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  await_report(now, pool);
  const std::optional<Instant> down_at = view_.partner.down_at();
  const bool asks = machine.in(PoolState::asking, PoolState::requesting);
  if (down_at && (asks || (takes_over(pool) && !machine.takeover_refused()))) waits_[pool].until(now, *down_at);
  const bool settled = machine.in(PoolState::elsewhere, PoolState::released) ||
                       (machine.in(PoolState::unsettled) && view_.partner.proven_down());
  if (settled && down_at && !view_.partner.responds() && !view_.may_take_automatically(pool))
    waits_[pool].add(Wait::operator_);
  // A partner that counts as down but still responds has the request's timeout to answer.
  if (asks && view_.partner.responds()) return false;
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
         (view_.pools[pool].in(PoolState::unsettled) &&
          view_.rules.may_claim_unsettled(view_.lifecycle.last_step(), pool));
}

void ClaimDriver::refuse_unprovable(Instant now, PoolIndex pool) {
  const bool armed = view_.store.durable().pair.armed.has_value();
  const msg::NoProof cause{armed && view_.basis.digest() == 0, view_.source().partner_keeps_lease(),
                           view_.basis.problem()};
  driver_.refuse_takeover(pool);
  driver_.explain(pool, out_.render(cause));
  out_.log(now, pool, view_.partner.decision(), msg::TakeoverUnprovable{cause});
}

// If operators force a takeover on both nodes, each would revoke the other's lease again and again, and no wait would
// end. So the node that is revoked first gives way.
bool ClaimDriver::outbid(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  const Claim& claim = machine.claim();
  const bool needs_lease = !view_.config.policy.fences || claim.fence_failed;
  return machine.in(PoolState::fencing) && claim.cause == ClaimCause::force && needs_lease &&
         view_.partner.responds() && view_.node_lease.revoked_since(claim.written_at);
}

bool ClaimDriver::review_claim(Instant now, PoolIndex pool) {
  const PoolMachine& machine = view_.pools[pool];
  if (!machine.claims()) return false;
  if (!view_.fence.in_flight() && (!view_.placement().claim_holds(now, pool) || outbid(pool)) &&
      driver_.fire(now, pool, PoolEvent::partner_back))
    return true;
  // A partner that has been heard since is not proven down, but it cannot have got a pool that was claimed.
  if (view_.source().expiry_at(pool)) {
    waits_[pool].add(Wait::partner_lease);
    const auto expiry = has_lease(now, pool) ? view_.source().expiry(now, pool) : std::nullopt;
    if (expiry && view_.proof_for(pool) == nullptr &&
        take(now, pool, {ProofSource::lease, ProofScope::pools, now, expiry->text}))
      return true;
  } else if (machine.in(PoolState::fencing) && view_.partner_leases.armed()) {
    waits_[pool].add(Wait::arbiter);
  }
  // During a shutdown, give the claim up instead of waiting for the mailbox disks or a turn to fence.
  return view_.lifecycle.shutting_down() && machine.in(PoolState::fencing) && !view_.fence.in_flight() &&
         !wants_fence(view_.rules.decide(now, pool)) && !view_.source().claim_committed(pool) &&
         driver_.fire(now, pool, PoolEvent::fence_given_up);
}

}  // namespace hapair::agent
