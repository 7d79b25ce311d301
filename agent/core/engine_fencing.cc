// Fences: when one is asked for, whether its answer is believed, and when this node fences no more by itself.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

constexpr Duration kLateVerdict = std::chrono::milliseconds(50);  // a beat that is no news waits for up to 20
constexpr Duration kHeardAll = std::chrono::milliseconds(10);     // what was waiting is read in one go

}  // namespace

// Not while a status block with a new boot ID is about to prove the claim.
bool Engine::needs_fence(Instant now, PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  if (pool.state() != PoolState::fencing || !placement_->decides_takeovers() || partner_.confirmed_down()) return false;
  if (!placement_->claim_holds(now, index) || ownership_.reboot_awaited(index)) return false;
  if (lifecycle_.shutting_down() && pool.claim().cause != ClaimCause::force) return false;
  if (source_->withholds_fence(now, index)) return false;
  return !partner_leases_.expiry_possible(index) || (config_.policy.fences && !pool.claim().fence_failed);
}

TieBreak Engine::tie_break() const {
  // Only the side with quorum fences an unreachable partner.
  const bool reachable = partner_.verdict() == Verdict::ccm_gone || partner_.verdict() == Verdict::storage_stalled;
  if (!reachable && source_->breaks_ties()) return {};
  const EnginePolicy& policy = config_.policy;
  EnginePolicy assumed = policy;  // of a partner that has published no timing
  assumed.fence_delay = {};
  return {.own = fence_timing(policy),
          .partner =
              partner_.view() && partner_.view()->fence_timing ? *partner_.view()->fence_timing : fence_timing(assumed),
          .name_sorts_first = config_.own_side() == ccm::PairSide::lower,
          .delay_configured = policy.fence_delay > Duration{},
          .own_link_down = partner_.silence().own_link_was_down()};
}

Duration Engine::tie_break_delay() const { return split_delay(tie_break()); }

// The tie-break applies wherever the partner's daemon may be running and may see this node in the same state.
Instant Engine::automatic_fence_at() const {
  const Verdict verdict = partner_.verdict();
  Instant due = partner_.silence().turns_since() + partner_.silence_timeout();
  if (!is_silent(verdict)) due = std::max(due, partner_.down_at().value_or(due));
  const bool mutual =
      verdict == Verdict::unreachable || verdict == Verdict::ccm_gone || verdict == Verdict::storage_stalled;
  if (mutual && !partner_.proven_down()) due += tie_break_delay();
  return std::max(due, partner_.silence().recovered_at());
}

Instant Engine::fence_at(PoolIndex index) const {
  switch (pools_[index].claim().cause) {
    case ClaimCause::force:
      return {};
    case ClaimCause::operator_:
      return is_silent(partner_.verdict()) ? automatic_fence_at() : partner_.silence_over_at();
    case ClaimCause::request:
    case ClaimCause::verdict:
      break;
  }
  return automatic_fence_at();
}

void Engine::resume_fencing(Instant now) {
  if (!fence_.tick(now)) return;
  for (PoolMachine& pool : pools_) {
    pool.allow_takeover_unless_disk_failed();
    pool.claim().fence_failed = false;
  }
}

void Engine::settle_fence(Instant now) {
  fence_if_wanted(now);
  FenceCoordinator::Claims claims{.partner_down = partner_.down_at().has_value()};
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    claims.any |= pools_[i].state() == PoolState::fencing;
    claims.need_fence |= needs_fence(now, i);
  }
  const FenceCoordinator::Actions actions = fence_.set_claims(claims);
  if (actions.cancel) out_.send(*actions.cancel);
  if (actions.refund) limit_.refund();
  if (power_.update(now, wants_power_state())) out_.send(QueryPower{});
}

void Engine::fence_if_wanted(Instant now) {
  if (!fence_.may_start()) return;
  if (power_.reads_off() && wants_power_state()) return;  // the next query is about to prove the claims
  if (contact_.pending()) return;  // it is heard, and may be about to say that it hears: then it is asked, not fenced
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (!needs_fence(now, i) || now < fence_at(i)) continue;
    const bool counts = pools_[i].claim().cause == ClaimCause::verdict && !fence_.counted() && !partner_.proven_down();
    if (!counts || !limit_.reached(now)) return start_fence_round(now);
    fence_.back_off_until(std::max(limit_.lifts_at(), now + std::chrono::seconds(1)));
    if (partner_leases_.expiry_possible(i)) {
      pools_[i].claim().fence_failed = true;
      continue;
    }
    driver_.fire(now, i, Trigger{PoolEvent::fence_given_up, pools_[i].decision()});
    refuse_fence(now, i);
  }
}

bool Engine::wants_power_state() const {
  const EnginePolicy& policy = config_.policy;
  if (!policy.queries_power || partner_.verdict() != Verdict::unreachable) return false;
  if (!placement_->decides_takeovers()) {
    return placement_->wants_power_state();
  }
  return fence_.phase() == FenceCoordinator::Phase::backing_off ||
         std::ranges::any_of(pools_, [this](const PoolMachine& pool) {
           return pool.state() == PoolState::fencing || (pool.state() == PoolState::claiming && power_.reads_off());
         });
}

void Engine::on(Instant now, const PowerQueried& event) {
  const bool off = event.off && !partner_.runs(now);
  if (!power_.on_answer(now, off) || !off || !placement_->decides_takeovers()) return;
  fence_.hurry(now);  // pools that were given up are claimed again
  std::vector<PoolIndex> proven;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].state() == PoolState::fencing && pools_[i].claim().first_query <= power_.number())
      proven.push_back(i);
  }
  if (proven.empty()) return;
  conclude_fence(
      now,
      {.result = FenceResult::confirmed, .device = event.device, .reason = "", .took = event.took, .by_query = true},
      proven);
  out_.send(RestorePower{});
}

// The outage that hid the device may have hidden the partner too. Its heartbeats get time to return, and in a lasting
// split both nodes take turns again. A turn that is still to come stays where the partner expects it.
void Engine::on(Instant now, const FenceDeviceBack& /*event*/) {
  if (now < automatic_fence_at() + config_.policy.fence_delay) return;
  const bool mutual = partner_.verdict() == Verdict::unreachable;
  if (!partner_.silence().restart(now, mutual ? split_cycle(tie_break()) : Duration{})) return;
  fence_.hurry(now);
  if (fence_.cancel()) out_.send(CancelFence{});
}

void Engine::refuse_fence(Instant now, PoolIndex index) {
  PoolMachine& pool = pools_[index];
  const Verdict verdict = partner_.verdict();
  const std::string command =
      fmt::format("hapair takeover {}{}", plan(index).name.view(), is_silent(verdict) ? "" : " --force");
  pool.refuse_takeover();
  pool.explain(fmt::format(
      "automatic fencing is suspended because this node fenced {}, or may have, {} within {:.0f} min ({} still fences "
      "it)",
      config_.partner.view(),
      config_.policy.fence_limit == 1 ? "once" : fmt::format("{} times", config_.policy.fence_limit),
      ms_of(config_.policy.fence_window) / 60'000, command));
  record(
      now, Severity::error, "fence-limit", index, partner_.decision(),
      fmt::format("{}: not taken over: {}. The partner may be healthy. Find out why it is repeatedly {}, then run: {}",
                  plan(index).name.view(), pool.reason(), heartbeat::text_of(verdict), command));
}

void Engine::on(Instant now, const FenceProgress& event) {
  record(now, Severity::info, "fence-device", std::nullopt, partner_.decision(), event.text);
}

void Engine::on(Instant now, const FenceDone& event) {
  if (fence_.phase() != FenceCoordinator::Phase::running) return;
  // By poison it is the partner itself who says what it has stopped, under the session's key: it may well be seen to
  // run.
  const bool confirmed = event.report.result == FenceResult::confirmed;
  if (confirmed && event.report.by_partner && (!partner_.view() || partner_.configuration_differs())) {
    FenceReport doubted = event.report;
    doubted.result = FenceResult::unknown;
    doubted.reason =
        fmt::format("{} stopped its pools, but its configuration differs from this node's; compare the two files",
                    config_.partner.view());
    return take_fence_report(now, doubted);
  }
  if (!confirmed || event.report.by_partner || !partner_.runs(now)) return take_fence_report(now, event.report);
  // A device that switched off another plug confirms it as well, and here is evidence against it: what is off answers
  // no more. It is waited for, since it takes a moment to be seen.
  fence_.verify(event.report, std::max(now, partner_.running().blind_since().value_or(now)) + config_.policy.beats_end);
  record(now, Severity::info, "fence-doubted", std::nullopt, partner_.decision(),
         fmt::format("fence device {} reports that {} is off, but it was just seen running ({}); waiting up to {:.0f} "
                     "ms for its heartbeats to stop",
                     event.report.device, config_.partner.view(), heartbeat::text_of(partner_.running().last_seen()),
                     ms_of(*fence_.deadline() - now)));
}

// An agent that did not run for a while hears late what was seen meanwhile, one after the other: that the partner was
// silent for a moment proves nothing while word of its next beat may be waiting. So late a verdict is looked at again
// when all of that was heard.
void Engine::end_of_partner_seen(Instant now) {
  if (now - partner_.assessment().since <= kLateVerdict)
    return take_fence_report(now, FenceReport(fence_.unverified()));
  fence_.verify_until(now + kHeardAll);
}

// The time in which it must have been seen to stop has passed.
void Engine::end_doubt(Instant now) {
  FenceReport report = fence_.unverified();
  if (partner_.runs(now)) {
    report.result = FenceResult::unknown;
    report.reason = partner_.verdict() == Verdict::unknown
                        ? fmt::format(
                              "the device reports that {} is off, but it was last seen running ({}) and cannot be "
                              "checked while the local ccmd is down; start ccmd on this node",
                              config_.partner.view(), heartbeat::text_of(partner_.running().last_seen()))
                        : fmt::format(
                              "the device reports that {} is off, but it is still running ({}). Another machine may "
                              "have been powered off; check the device's plug and options",
                              config_.partner.view(), heartbeat::text_of(partner_.verdict()));
  }
  take_fence_report(now, report);
}

void Engine::take_fence_report(Instant now, const FenceReport& report) {
  using Outcome = FenceCoordinator::Outcome;
  std::vector<PoolIndex> concerned;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].state() == PoolState::fencing && pools_[i].claim().first_round <= fence_.round())
      concerned.push_back(i);
  }
  const Outcome outcome = fence_.on_result(now, report.result, config_.policy);
  if (outcome == Outcome::cancelled && report.result == FenceResult::failed) {
    return record(now, Severity::notice, "fence-cancelled", std::nullopt, partner_.decision(),
                  fmt::format("fencing of {} was cancelled before it took effect", config_.partner.view()));
  }
  conclude_fence(now, report, concerned);
  if (outcome == Outcome::give_up) return give_up_fence(now, concerned);
  if (outcome != Outcome::retry) return;
  for (const PoolIndex i : concerned) driver_.fire(now, i, Trigger{PoolEvent::fence_failed, pools_[i].decision()});
}

// Until the backoff ends.
void Engine::give_up_fence(Instant now, const std::vector<PoolIndex>& concerned) {
  for (const PoolIndex i : concerned) {
    if (partner_leases_.expiry_possible(i)) {
      pools_[i].claim().fence_failed = true;
      record(now, Severity::warning, "lease-waited-for", i, pools_[i].decision(),
             fmt::format("{}: fencing was not confirmed; takeover starts when the lease of {} expires",
                         plan(i).name.view(), config_.partner.view()));
      continue;
    }
    pools_[i].refuse_takeover();
    driver_.fire(now, i, Trigger{PoolEvent::fence_given_up, pools_[i].decision()});
  }
}

// It was given after, or holds on since before, each of these claims became durable.
void Engine::heed_operator(Instant now) {
  if (!partner_.confirmed_down()) return;
  std::vector<PoolIndex> concerned;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].state() == PoolState::fencing) concerned.push_back(i);
  }
  if (concerned.empty()) return;
  conclude_fence(
      now, {.result = FenceResult::confirmed, .device = partner_.confirmed_by(), .reason = "", .by_operator = true},
      concerned);
}

void Engine::conclude_fence(Instant now, const FenceReport& report, const std::vector<PoolIndex>& concerned) {
  history_.record(now, report);
  const bool confirmed = report.result == FenceResult::confirmed;
  const std::uint64_t decision = concerned.empty() ? partner_.decision() : pools_[concerned.front()].decision();
  record(
      now, confirmed ? Severity::notice : Severity::warning, confirmed ? "fence-confirmed" : "fence-failed",
      std::nullopt, decision,
      report.by_operator ? fmt::format("{} was manually confirmed down by {}", config_.partner.view(), report.device)
      : report.by_query
          ? fmt::format("fence device {} reports that {} is already powered off", report.device, config_.partner.view())
      : report.by_partner
          ? fmt::format("{} obeyed the poison order from {} after {:.0f} ms: it stopped all pools and keeps running",
                        config_.partner.view(), report.device, ms_of(report.took))
          : fmt::format("fencing of {} by device {}: {} after {:.0f} ms{}{}", config_.partner.view(), report.device,
                        text_of(report.result), ms_of(report.took), report.reason.empty() ? "" : ": ", report.reason),
      {{"result", std::string(text_of(report.result))},
       {"device", report.device},
       {"took_ms", fmt::format("{:.3f}", ms_of(report.took))}});
  if (confirmed) {
    if (!report.by_partner) partner_.prove_down();
    for (const PoolIndex i : concerned) {
      if (driver_.fire(now, i,
                       Trigger{PoolEvent::fence_confirmed, pools_[i].decision(), ownership_.fence_permit(i, report)}) &&
          !report.by_partner)
        history_.note_takeover(i);
    }
  }
}

void Engine::start_fence_round(Instant now) {
  std::uint64_t decision = partner_.decision();
  bool by_itself = false;
  for (const PoolMachine& pool : pools_) {
    if (pool.state() != PoolState::fencing) continue;
    decision = pool.decision();
    by_itself |= pool.claim().cause == ClaimCause::verdict;
  }
  if (fence_.start(by_itself && !partner_.proven_down())) limit_.count(now);
  record(now, Severity::notice, "fence-started", std::nullopt, decision,
         fmt::format("fencing {}: attempt {} of {}", config_.partner.view(), fence_.attempt(),
                     config_.policy.fence_attempts));
  const bool first = fence_.attempt() == 1 && !fence_.failing();
  out_.send(StartFence{.in_turn = first && partner_.verdict() == Verdict::unreachable});
}

}  // namespace hapair::agent
