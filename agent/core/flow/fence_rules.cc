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
                       const LeaseSource& source, const Placement& placement, const ClientNetwork& network)
    : config_(config),
      lifecycle_(lifecycle),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      partner_leases_(partner_leases),
      source_(source),
      placement_(placement),
      network_(network) {}

bool FenceRules::needs_fence(Instant now, PoolIndex pool) const {
  const PoolMachine& machine = pools_[pool];
  if (!machine.in(PoolState::fencing) || !placement_.decides_takeovers() || partner_.confirmed_down()) return false;
  if (!placement_.claim_holds(now, pool) || ownership_.reboot_awaited(pool)) return false;
  if (lifecycle_.shutting_down() && machine.claim().cause != ClaimCause::force) return false;
  if (source_.withholds_fence(now, pool) || waits_for_proof(pool)) return false;
  return !partner_leases_.expiry_possible(pool) || (config_.policy.fences && !machine.claim().fence_failed);
}

bool FenceRules::automatic(PoolIndex pool) const {
  const ClaimCause cause = pools_[pool].claim().cause;
  return (cause == ClaimCause::verdict || cause == ClaimCause::request) && !partner_.wants_fence(pool) &&
         !partner_.proven_down();
}

bool FenceRules::split() const { return partner_.verdict() == Verdict::unreachable || partner_.deaf(); }

bool FenceRules::waits_for_proof(PoolIndex pool) const {
  const Verdict verdict = partner_.verdict();
  const bool serves_nothing =
      verdict == Verdict::hung || verdict == Verdict::panicked || verdict == Verdict::storage_stalled;
  return pools_[pool].in(PoolState::fencing) && automatic(pool) &&
         (pools_[pool].claim().alone || (!serves_nothing && network_.only_partner_reachable(pool)));
}

std::optional<Instant> FenceRules::query_alone_at(PoolIndex pool) const {
  const bool waits =
      config_.policy.queries_power && pools_[pool].in(PoolState::unsettled) && !partner_.status().heard();
  return waits ? std::optional(lifecycle_.partner_wait_ends()) : std::nullopt;
}

std::optional<Turns> FenceRules::turns(PoolIndex pool) const {
  if (!automatic(pool) || !split()) return std::nullopt;
  return turns_in(tie_break(), partner_.silence().turns_since());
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
  // It is probably in its firmware, and its next boot will be the proof.
  if (partner_.went_down_without(pool))
    due = std::max(due, partner_.silence().turns_since() + config_.policy.reboot_silent);
  const std::optional<Turns> own = turns(pool);
  const Duration delay = config_.policy.fence_delay;
  return own ? own->next(due + delay, std::min(kRoundWindow, own->length)) - delay : due;
}

// The tie-break applies wherever the partner's daemon may be running and may see this node in the same state.
Instant FenceRules::automatic_fence_at() const {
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
