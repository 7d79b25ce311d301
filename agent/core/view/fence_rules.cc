#include "agent/core/view/fence_rules.h"

#include <algorithm>
#include <optional>

#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/partner/silence.h"
#include "agent/core/view/engine_state.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

bool FenceRules::needs_fence(Instant now, PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (!awaits_proof(pool) || !view_.placement().decides_takeovers() || view_.partner.confirmed_down()) return false;
  if (!machine.in(PoolState::fencing)) return writes_need_fence(now, pool);
  if (!view_.placement().claim_holds(now, pool) || view_.ownership.reboot_awaited(pool)) return false;
  if (view_.lifecycle.shutting_down() && machine.claim().cause != ClaimCause::force) return false;
  if (view_.source().withholds_fence(now, pool) || waits_for_proof(pool)) return false;
  if (automatic(pool) && split() && view_.signs.undecided()) return false;
  return !view_.partner_leases.expiry_possible(pool) || (view_.config.policy.fences && !machine.claim().fence_failed);
}

// The partner is fenced for held writes when it would be for a takeover.
bool FenceRules::writes_need_fence(Instant now, PoolIndex pool) const {
  const EnginePolicy& policy = view_.config.policy;
  const std::optional<Instant> down_at = view_.partner.down_at();
  return down_at && now >= *down_at && policy.fences && policy.automatic_takeover &&
         !view_.inhibitions.blocks_takeover(pool) && !view_.lifecycle.shutting_down() && !view_.poison.pending() &&
         !view_.source().withholds_fence(now, pool) && !waits_for_proof(pool);
}

const Claim& FenceRules::claim(PoolIndex pool) const {
  static constexpr Claim kAutomatic;
  return view_.write_holds.may_write(pool) && !view_.pools[pool].claims() ? kAutomatic : view_.pools[pool].claim();
}

bool FenceRules::awaits_proof(PoolIndex pool) const {
  return view_.pools[pool].in(PoolState::fencing) || view_.write_holds.awaits_proof(pool);
}

bool FenceRules::automatic(PoolIndex pool) const {
  const ClaimCause cause = claim(pool).cause;
  return (cause == ClaimCause::verdict || cause == ClaimCause::request) && !view_.partner.wants_fence(pool) &&
         !view_.partner.proven_down();
}

bool FenceRules::split() const { return view_.partner.verdict() == Verdict::unreachable || view_.partner.deaf(); }

bool FenceRules::disks_decide() const { return split() && (view_.signs.agreed() || view_.signs.quiet_since()); }

FenceRules::Restraint FenceRules::restraint(PoolIndex pool) const {
  if (!awaits_proof(pool) || !automatic(pool)) return Restraint::none;
  if (claim(pool).alone) return Restraint::never_heard;
  if (view_.signs.preempted()) return Restraint::preempted;
  if (split() && view_.signs.partner_lives()) return Restraint::partner_lives;
  const Verdict verdict = view_.partner.verdict();
  const bool serves_nothing =
      verdict == Verdict::hung || verdict == Verdict::panicked || verdict == Verdict::storage_stalled;
  return !serves_nothing && view_.network.only_partner_reachable(pool) ? Restraint::no_clients : Restraint::none;
}

bool FenceRules::only_daemon_lost(PoolIndex pool) const {
  const Verdict verdict = view_.partner.verdict();
  return automatic(pool) &&
         (verdict == Verdict::agent_hung || verdict == Verdict::ccm_gone || verdict == Verdict::ccm_restarted);
}

std::optional<Instant> FenceRules::extra_turn_at() const {
  const std::optional<Instant> quiet_since = split() ? view_.signs.quiet_since() : std::nullopt;
  if (!quiet_since) return std::nullopt;
  const Instant start = *quiet_since + view_.partner.silence_timeout();
  return view_.lifecycle.last_step() <= start + kRoundWindow ? std::optional(start) : std::nullopt;
}

std::optional<Instant> FenceRules::query_alone_at(PoolIndex pool) const {
  const bool waits = view_.config.policy.queries_power && view_.pools[pool].in(PoolState::unsettled) &&
                     !view_.partner.status().heard();
  return waits ? std::optional(view_.lifecycle.partner_wait_ends()) : std::nullopt;
}

std::optional<Turns> FenceRules::turns(PoolIndex pool) const {
  if (!automatic(pool) || !split()) return std::nullopt;
  const std::optional<Turns> regular = turns_in(tie_break(), view_.partner.silence().turns_since());
  const std::optional<Instant> extra = extra_turn_at();
  if (!regular || !extra) return regular;
  const Instant first = *extra + view_.config.policy.fence_delay;
  const Instant next = std::max(regular->first, regular->next(first + regular->length, Duration{}));
  return Turns{.first = first, .length = regular->length, .period = next - first};
}

Instant FenceRules::fence_at(Instant now, PoolIndex pool) const {
  if (view_.partner.wants_fence(pool)) return {};
  switch (claim(pool).cause) {
    case ClaimCause::force:
      return {};
    case ClaimCause::operator_:
      // Just after hapaird starts, allow a full silence timeout for the partner to be heard.
      if (view_.partner.verdict() == Verdict::unknown)
        return std::max(view_.partner.silence_over_at(),
                        view_.lifecycle.started_at() + view_.partner.silence_timeout());
      return is_silent(view_.partner.verdict()) ? automatic_fence_at() : view_.partner.silence_over_at();
    case ClaimCause::request:
    case ClaimCause::verdict:
      break;
  }
  Instant due = std::max(now, automatic_fence_at());
  if (!automatic(pool)) return due;
  // After the client network recovers, wait: a link's carrier returns before its traffic does.
  due = std::max(due, view_.network.reconnected_at(pool) + view_.partner.silence_timeout());
  // The partner may be fencing out of turn (rule 2 in disk_signs.h), so wait until that fence would have ended.
  if (const auto disturbed_at = view_.signs.disturbed_at(); disturbed_at && split()) {
    const FenceTiming theirs = tie_break().partner;
    due = std::max(due, *disturbed_at + theirs.wait + theirs.acting + kSplitMargin);
  }
  // The partner is probably rebooting. Delay the fence, because its next boot ID will prove that it has stopped.
  if (view_.partner.went_down_without(pool) && view_.pools[pool].claims())
    due = std::max(due, view_.partner.silence().turns_since() + view_.config.policy.reboot_silent);
  const std::optional<Turns> own = turns(pool);
  const Duration delay = view_.config.policy.fence_delay;
  return own ? own->next(due + delay, std::min(kRoundWindow, own->length)) - delay : due;
}

// The tie-break applies wherever the partner's daemon may be running and may see this node in the same state.
Instant FenceRules::automatic_fence_at() const {
  if (const std::optional<Instant> extra = extra_turn_at()) return std::max(*extra, view_.partner.silence_over_at());
  const Verdict verdict = view_.partner.verdict();
  Instant due = view_.partner.silence().turns_since() + view_.partner.silence_timeout();
  if (!is_silent(verdict)) due = std::max(due, view_.partner.down_at().value_or(due));
  const bool mutual = split() || verdict == Verdict::ccm_gone || verdict == Verdict::storage_stalled;
  if (mutual && !view_.partner.proven_down()) due += split_delay(tie_break());
  return std::max(due, view_.partner.silence_over_at());
}

TieBreak FenceRules::tie_break() const {
  // With Corosync, no tie-break is needed: only the node with quorum fences an unreachable partner.
  const bool reachable =
      view_.partner.verdict() == Verdict::ccm_gone || view_.partner.verdict() == Verdict::storage_stalled;
  if (!reachable && view_.source().breaks_ties()) return {};
  const EnginePolicy& policy = view_.config.policy;
  EnginePolicy assumed = policy;  // used if the partner has published no timing
  assumed.fence_delay = {};
  assumed.measured_acting.reset();
  const std::optional<PartnerView>& theirs = view_.partner.view();
  return {.own = fence_timing(policy),
          .partner = theirs && theirs->fence_timing ? *theirs->fence_timing : fence_timing(assumed),
          .name_sorts_first = view_.config.own_side() == ccm::PairSide::lower,
          .delay_configured = policy.fence_delay > Duration{},
          .own_link_down = view_.partner.silence().own_link_was_down()};
}

bool FenceRules::provable(PoolIndex pool) const {
  return view_.config.policy.fences ||
         (view_.partner_leases.expiry_possible(pool) && !view_.source().partner_keeps_lease()) ||
         view_.partner.proven_down() || view_.partner.confirmed_down();
}

bool FenceRules::needs_confirmation(PoolIndex pool) const { return !view_.partner.responds() && !provable(pool); }

}  // namespace hapair::agent
