#include "agent/core/flow/fence_rules.h"

#include <algorithm>
#include <optional>

#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/partner/silence.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

FenceRules::FenceRules(const EngineConfig& config, const Lifecycle& lifecycle, const PartnerTracker& partner,
                       const PartnerOwnership& ownership, const Pools& pools, const PartnerLeases& partner_leases,
                       const LeaseSource& source, const Placement& placement, const ClientNetwork& network,
                       const DiskSigns& signs)
    : config_(config),
      lifecycle_(lifecycle),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      partner_leases_(partner_leases),
      source_(source),
      placement_(placement),
      network_(network),
      signs_(signs) {}

bool FenceRules::needs_fence(Instant now, PoolIndex pool) const {
  const PoolMachine& machine = pools_[pool];
  if (!machine.in(PoolState::fencing) || !placement_.decides_takeovers() || partner_.confirmed_down()) return false;
  if (!placement_.claim_holds(now, pool) || ownership_.reboot_awaited(pool)) return false;
  if (lifecycle_.shutting_down() && machine.claim().cause != ClaimCause::force) return false;
  if (source_.withholds_fence(now, pool) || waits_for_proof(pool)) return false;
  if (automatic(pool) && split() && signs_.undecided()) return false;
  return !partner_leases_.expiry_possible(pool) || (config_.policy.fences && !machine.claim().fence_failed);
}

bool FenceRules::automatic(PoolIndex pool) const {
  const ClaimCause cause = pools_[pool].claim().cause;
  return (cause == ClaimCause::verdict || cause == ClaimCause::request) && !partner_.wants_fence(pool) &&
         !partner_.proven_down();
}

bool FenceRules::split() const { return partner_.verdict() == Verdict::unreachable || partner_.deaf(); }

FenceRules::Restraint FenceRules::restraint(PoolIndex pool) const {
  if (!pools_[pool].in(PoolState::fencing) || !automatic(pool)) return Restraint::none;
  if (pools_[pool].claim().alone) return Restraint::never_heard;
  if (signs_.preempted()) return Restraint::preempted;
  if (split() && signs_.partner_lives()) return Restraint::partner_lives;
  const Verdict verdict = partner_.verdict();
  const bool serves_nothing =
      verdict == Verdict::hung || verdict == Verdict::panicked || verdict == Verdict::storage_stalled;
  return !serves_nothing && network_.only_partner_reachable(pool) ? Restraint::no_clients : Restraint::none;
}

bool FenceRules::only_daemon_lost(PoolIndex pool) const {
  const Verdict verdict = partner_.verdict();
  return automatic(pool) &&
         (verdict == Verdict::agent_hung || verdict == Verdict::ccm_gone || verdict == Verdict::ccm_restarted);
}

std::optional<Instant> FenceRules::extra_turn_at() const {
  const std::optional<Instant> quiet_since = split() ? signs_.quiet_since() : std::nullopt;
  if (!quiet_since) return std::nullopt;
  const Instant start = *quiet_since + partner_.silence_timeout();
  return lifecycle_.last_step() <= start + kRoundWindow ? std::optional(start) : std::nullopt;
}

std::optional<Instant> FenceRules::query_alone_at(PoolIndex pool) const {
  const bool waits =
      config_.policy.queries_power && pools_[pool].in(PoolState::unsettled) && !partner_.status().heard();
  return waits ? std::optional(lifecycle_.partner_wait_ends()) : std::nullopt;
}

std::optional<Turns> FenceRules::turns(PoolIndex pool) const {
  if (!automatic(pool) || !split()) return std::nullopt;
  const std::optional<Turns> regular = turns_in(tie_break(), partner_.silence().turns_since());
  const std::optional<Instant> extra = extra_turn_at();
  if (!regular || !extra) return regular;
  const Instant first = *extra + config_.policy.fence_delay;
  const Instant next = std::max(regular->first, regular->next(first + regular->length, Duration{}));
  return Turns{.first = first, .length = regular->length, .period = next - first};
}

Instant FenceRules::fence_at(Instant now, PoolIndex pool) const {
  if (partner_.wants_fence(pool)) return {};
  switch (pools_[pool].claim().cause) {
    case ClaimCause::force:
      return {};
    case ClaimCause::operator_:
      // Just after the start, the partner has not had time to be heard.
      if (partner_.verdict() == Verdict::unknown)
        return std::max(partner_.silence_over_at(), lifecycle_.started_at() + partner_.silence_timeout());
      return is_silent(partner_.verdict()) ? automatic_fence_at() : partner_.silence_over_at();
    case ClaimCause::request:
    case ClaimCause::verdict:
      break;
  }
  Instant due = std::max(now, automatic_fence_at());
  if (!automatic(pool)) return due;
  // A link returns before its traffic does.
  due = std::max(due, network_.reconnected_at(pool) + partner_.silence_timeout());
  // The partner may be using its extra turn.
  if (const auto disturbed_at = signs_.disturbed_at(); disturbed_at && split()) {
    const FenceTiming theirs = tie_break().partner;
    due = std::max(due, *disturbed_at + theirs.wait + theirs.acting + kSplitMargin);
  }
  // It is probably in its firmware, and its next boot will be the proof.
  if (partner_.went_down_without(pool))
    due = std::max(due, partner_.silence().turns_since() + config_.policy.reboot_silent);
  const std::optional<Turns> own = turns(pool);
  const Duration delay = config_.policy.fence_delay;
  return own ? own->next(due + delay, std::min(kRoundWindow, own->length)) - delay : due;
}

// The tie-break applies wherever the partner's daemon may be running and may see this node in the same state.
Instant FenceRules::automatic_fence_at() const {
  if (const std::optional<Instant> extra = extra_turn_at()) return std::max(*extra, partner_.silence_over_at());
  const Verdict verdict = partner_.verdict();
  Instant due = partner_.silence().turns_since() + partner_.silence_timeout();
  if (!is_silent(verdict)) due = std::max(due, partner_.down_at().value_or(due));
  const bool mutual = split() || verdict == Verdict::ccm_gone || verdict == Verdict::storage_stalled;
  if (mutual && !partner_.proven_down()) due += split_delay(tie_break());
  return std::max(due, partner_.silence_over_at());
}

TieBreak FenceRules::tie_break() const {
  // Only the side with quorum fences an unreachable partner.
  const bool reachable = partner_.verdict() == Verdict::ccm_gone || partner_.verdict() == Verdict::storage_stalled;
  if (!reachable && source_.breaks_ties()) return {};
  const EnginePolicy& policy = config_.policy;
  EnginePolicy assumed = policy;  // of a partner that has published no timing
  assumed.fence_delay = {};
  assumed.measured_acting.reset();
  const std::optional<PartnerView>& theirs = partner_.view();
  return {.own = fence_timing(policy),
          .partner = theirs && theirs->fence_timing ? *theirs->fence_timing : fence_timing(assumed),
          .name_sorts_first = config_.own_side() == ccm::PairSide::lower,
          .delay_configured = policy.fence_delay > Duration{},
          .own_link_down = partner_.silence().own_link_was_down()};
}

bool FenceRules::provable(PoolIndex pool) const {
  return config_.policy.fences || (partner_leases_.expiry_possible(pool) && !source_.partner_keeps_lease()) ||
         partner_.proven_down() || partner_.confirmed_down();
}

}  // namespace hapair::agent
