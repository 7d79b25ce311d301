#include "agent/core/flow/fence_driver.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/proof_text.h"
#include "agent/core/model/transitions.h"
#include "agent/core/partner/running_evidence.h"
#include "agent/core/partner/silence.h"
#include "ccm/wire/beat_age.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

constexpr Duration kLateVerdict = std::chrono::milliseconds(50);  // an uneventful heartbeat is queued for up to 20 ms
constexpr Duration kQueueDrained = std::chrono::milliseconds(10);

std::vector<PoolIndex> claims_written_by(const Pools& pools, Instant time) {
  std::vector<PoolIndex> claims;
  for (PoolIndex i = 0; i < pools.size(); ++i) {
    if (pools[i].in(PoolState::fencing) && pools[i].claim().written_at <= time) claims.push_back(i);
  }
  return claims;
}

// After a fence that only took the storage, the partner's kernel still has its copies.
DownProof proof_of(Instant now, const FenceReport& report) {
  if (report.by_reservation) return {ProofSource::reservation, ProofScope::disks, now, msg::fence_proof(report)};
  if (report.by_disks) return {ProofSource::access, ProofScope::pools, now, msg::fence_proof(report)};
  return {ProofSource::fence, ProofScope::node, now, msg::fence_proof(report)};
}

}  // namespace

void FenceDriver::resume(Instant now) {
  if (!fence_.tick(now)) return;
  driver_.retry_takeovers();
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) driver_.set_fence_failed(i, false);
}

void FenceDriver::settle(Instant now) {
  start_if_due(now);
  FenceCoordinator::Claims claims{
      .any = any_in(view_.pools, PoolState::fencing) || view_.write_holds.any_awaits_proof(),
      .partner_down = partner_.down_at().has_value() || partner_.wants_fence()};
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    waits_[i].fence = claims.any ? view_.rules.decide(now, i) : FenceRule::not_needed;
    if (!wants_fence(waits_[i].fence)) continue;
    const bool too_wide = fence_.in_flight() && !only_disks_ && view_.rules.only_disks(i);
    claims.need_fence |= !too_wide;
  }
  const FenceCoordinator::Actions actions = fence_.set_claims(claims);
  if (actions.cancel) out_.send(*actions.cancel);
  if (actions.refund) limit_.refund();
  if (power_.update(now, view_.rules.wants_power_state(now), lease_.needs_power_readings(now))) out_.send(QueryPower{});
}

void FenceDriver::start_if_due(Instant now) {
  if (!fence_.may_start()) return;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const FenceRule rule = view_.rules.decide(now, i);
    if (rule == FenceRule::allowed) return start_round(now, i);
    if (rule != FenceRule::limit) continue;
    fence_.back_off_until(std::max(limit_.lifts_at(), now + std::chrono::seconds(1)));
    refuse_at_limit(now, i);
  }
}

// A partner that shut down, or was already fenced in this outage, is off because somebody wants that. Its outlets
// still read "on" after a shutdown.
PowerOn FenceDriver::power_on() const {
  // A hapaird that has not heard the partner cannot know whether it shut down. Without the arbiter, only the readings
  // of "off" renew this node's lease.
  if (partner_.went_down() || partner_.contact().alone() || partner_.heard_at() == Instant() ||
      lease_.needs_power_readings(view_.lifecycle.last_step()))
    return PowerOn::never;
  return partner_.proven_down() ? PowerOn::if_switched_off : PowerOn::as_configured;
}

void FenceDriver::start_round(Instant now, PoolIndex due) {
  std::uint64_t decision = partner_.decision();
  const bool for_writes = view_.rules.reason(now, due) == FenceReason::held_writes;
  bool automatic = for_writes;
  for (const PoolMachine& pool : view_.pools) {
    if (!pool.in(PoolState::fencing)) continue;
    decision = pool.decision();
    automatic |= pool.claim().automatic();
  }
  only_disks_ = view_.rules.only_disks(due);
  const EnginePolicy& policy = view_.config.policy;
  partner_.outgoing_power_off().on_round_begun(now + policy.fence_delay + fence_timing(policy).acting);
  if (fence_.start(now, automatic && !(only_disks_ && view_.signs.partner_has_no_disks()))) limit_.count(now);
  const bool beyond_limit = fence_.counted() && limit_.exceeded(now);
  out_.log(now, decision, msg::FenceStarted{fence_.attempt(), view_.config.policy.fence_attempts, beyond_limit});
  bool disks_help = false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i)
    disks_help |= view_.pools[i].claims() &&
                  (view_.config.pools[i].reserves_disks || !view_.config.policy.fences_disks) &&
                  view_.proof_for(i) == nullptr;
  // The disk fence takes the disks of all pools that are not held here, by their names.
  for (PoolIndex i = 0; i < view_.pools.size(); ++i)
    disks_help &= !view_.config.pools[i].reserves_disks || view_.pools[i].held_here() || !view_.sightings[i].refusal;
  out_.send(StartFence{view_.rules.turns(due), view_.rules.only_daemon_lost(due) || !disks_help,
                       beyond_limit ? PowerOn::never : power_on(), only_disks_});
}

void FenceDriver::refuse_at_limit(Instant now, PoolIndex pool) {
  if (view_.partner_leases.armed()) {
    driver_.set_fence_failed(pool, true);
    return;
  }
  driver_.fire(now, pool, PoolEvent::fence_given_up);
  const msg::FencingSuspended cause{view_.config.policy.fence_limit, view_.config.policy.fence_window,
                                    !is_silent(partner_.verdict())};
  driver_.refuse_takeover(pool);
  driver_.explain(pool, out_.render(pool, cause));
  out_.log(now, pool, partner_.decision(), msg::FenceLimitReached{cause, partner_.verdict()});
}

void FenceDriver::on_power_state(Instant now, const PowerQueried& answer) {
  const bool off = answer.off && !partner_.runs(now);
  if (!power_.on_answer(now, off) || !off || !view_.placement().decides_takeovers()) return;
  if (lease_.needs_power_readings(now)) lease_.on_power_off(now, power_.began_at());
  fence_.hurry(now);  // pools that were given up are claimed again
  if (!view_.rules.lacks_proof()) return;
  const bool restores = power_on() == PowerOn::as_configured && !(fence_.counted() && limit_.exceeded(now));
  conclude(
      now,
      {.result = FenceResult::confirmed, .device = answer.device, .reason = "", .took = answer.took, .by_query = true},
      power_.began_at());
  if (restores && partner_.proof().covers_copies()) out_.send(RestorePower{});
}

// One network outage may have hidden both the device and the partner, so give the heartbeats time to return.
void FenceDriver::on_device_back(Instant now) {
  if (now < view_.rules.automatic_fence_at() + view_.config.policy.fence_delay) return;
  if (!partner_.silence().restart(now)) return;
  fence_.hurry(now);
  if (fence_.cancel()) out_.send(CancelFence{});
}

// An RDMA adapter can keep answering reads after its host has panicked. Such answers contradict a confirmed power-off,
// but not a fence that only took the disks.
bool FenceDriver::contradicted(Instant now, const FenceReport& report) const {
  return partner_.runs(now) && !(report.by_disks && (partner_.verdict() == Verdict::hung || partner_.deaf() ||
                                                     partner_.verdict() == Verdict::leaving));
}

void FenceDriver::on_result(Instant now, const FenceReport& report) {
  if (fence_.phase() != FenceCoordinator::Phase::running) return;
  const bool confirmed = report.result == FenceResult::confirmed;
  // A partner that obeys a poison order keeps running, and stops only the pools that it knows.
  if (confirmed && report.by_partner && (!partner_.view() || partner_.configuration_differs())) {
    FenceReport doubted = report;
    doubted.result = FenceResult::unknown;
    doubted.reason = out_.render(msg::StoppedOtherPools{});
    return end_round(now, doubted);
  }
  if (!confirmed || report.by_partner || !contradicted(now, report)) return end_round(now, report);
  // A device that switched the wrong outlet confirms too, so the heartbeats must stop as well.
  const RunningEvidence& running = partner_.running();
  fence_.verify(report, std::max(now, running.blind_since().value_or(now)) + view_.config.policy.beats_end +
                            (disk_may_lag() ? ccm::kOldestBeat : Duration()));
  out_.log(now, partner_.decision(), msg::FenceDoubted{report.device, running.last_seen(), *fence_.deadline() - now});
}

// A slow disk can deliver a heartbeat after its sender has lost power. That would end the proof, and cost another
// fence. So if the partner was sending heartbeats until the fence, a gap in them is not yet their end.
bool FenceDriver::disk_may_lag() const {
  return view_.config.policy.has_mailbox && partner_.running().last_seen() != heartbeat::Verdict::hung;
}

void FenceDriver::on_verdict(Instant now) {
  if (fence_.phase() != FenceCoordinator::Phase::verifying) return;
  if (const auto blind = partner_.running().blind_since()) {
    fence_.verify_until(std::max(*fence_.deadline(), *blind + view_.config.policy.beats_end));
  }
  if (contradicted(now, fence_.unverified()) || disk_may_lag()) return;
  // A hapaird that was stalled gets verdicts late, and the next heartbeat may still be in the queue.
  if (now - partner_.assessment().since > kLateVerdict) return fence_.verify_until(now + kQueueDrained);
  end_round(now, FenceReport(fence_.unverified()));
}

void FenceDriver::on_tick(Instant now) {
  if (fence_.phase() != FenceCoordinator::Phase::verifying || now < *fence_.deadline()) return;
  FenceReport report = fence_.unverified();
  if (contradicted(now, report)) {
    report.result = FenceResult::unknown;
    report.reason = out_.render(msg::StillRunning{partner_.verdict(), partner_.running().last_seen()});
  }
  end_round(now, report);
}

void FenceDriver::end_round(Instant now, const FenceReport& report) {
  using Outcome = FenceCoordinator::Outcome;
  const std::vector<PoolIndex> claims = claims_written_by(view_.pools, fence_.began_at());
  const Outcome outcome = fence_.on_result(now, report.result, view_.config.policy);
  const bool left_power_alone =
      report.result == FenceResult::failed || report.by_partner || report.by_disks || only_disks_;
  if (left_power_alone && !report.power_touched) partner_.outgoing_power_off().on_power_untouched();
  if (outcome == Outcome::cancelled && report.result == FenceResult::failed) {
    return out_.log(now, partner_.decision(), msg::FenceCancelled{});
  }
  conclude(now, report, fence_.began_at());
  for (const PoolIndex pool : claims) {
    if (outcome == Outcome::give_up) give_up(now, pool);
    if (outcome == Outcome::retry) driver_.fire(now, pool, PoolEvent::fence_failed);
  }
}

// Stops fencing for this pool until the backoff ends.
void FenceDriver::give_up(Instant now, PoolIndex pool) {
  if (view_.partner_leases.armed()) {
    driver_.set_fence_failed(pool, true);
    return out_.log(now, pool, view_.pools[pool].decision(), msg::LeaseAwaited{});
  }
  driver_.refuse_takeover(pool);
  driver_.fire(now, pool, PoolEvent::fence_given_up);
}

void FenceDriver::conclude(Instant now, const FenceReport& report, Instant began) {
  const std::vector<PoolIndex> claims = claims_written_by(view_.pools, report.by_partner ? began : now);
  history_.record(now, report);
  out_.log(now, claims.empty() ? partner_.decision() : view_.pools[claims.front()].decision(), msg::FenceEnded{report});
  if (report.result != FenceResult::confirmed) return;
  if (!report.by_partner && !report.by_disks) {
    partner_.outgoing_power_off().on_partner_off();
    if (!report.by_query) partner_.incoming_power_off().on_fenced();
  }
  if (!report.by_partner) return partner_.prove_down(proof_of(now, report), began);
  // A partner that has obeyed a poison order keeps running, so its answer is no proof for later claims.
  for (const PoolIndex pool : claims) {
    driver_.fire(
        now, pool,
        Trigger{PoolEvent::fence_confirmed, view_.pools[pool].decision(), view_.ownership.poison_permit(pool, report)});
  }
}

void FenceDriver::add_wakeups(Wakeup& wakeup, Instant last_step) const {
  wakeup.at(fence_.deadline());
  wakeup.at(power_.next_wakeup());
  wakeup.if_ahead(partner_.silence().recovered_at());
  wakeup.if_ahead(partner_.incoming_power_off().until());
  wakeup.if_ahead(partner_.incoming_power_off().status_counts_at());
  wakeup.if_ahead(partner_.outgoing_power_off().until());
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (view_.rules.awaits_proof(i)) wakeup.if_ahead(view_.rules.fence_at(last_step, i));
    if (view_.write_holds.awaits_proof(i)) wakeup.if_ahead(partner_.down_at());
  }
}

}  // namespace hapair::agent
