#include "agent/core/view/fence_rules.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/partner/silence.h"
#include "agent/core/view/engine_state.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

// A node that was paused with no timer pending cannot notice the pause, and its verdict may then be old. So a fence
// waits this long after its claim, while queued heartbeats arrive.
constexpr Duration kVerdictRefresh = std::chrono::milliseconds(300);

}  // namespace

FenceReason FenceRules::reason(Instant now, PoolIndex pool) const {
  if (!awaits_proof(pool) || !view_.placement().decides_takeovers()) return FenceReason::none;
  if (!view_.pools[pool].in(PoolState::fencing)) {
    const std::optional<Instant> down_at = view_.partner.down_at();
    return down_at && now >= *down_at && view_.config.policy.fences ? FenceReason::held_writes : FenceReason::none;
  }
  if (!view_.placement().claim_holds(now, pool)) return FenceReason::none;
  switch (claim(pool).cause) {
    case ClaimCause::verdict:
      return FenceReason::takeover;
    case ClaimCause::request:
      return FenceReason::request;
    case ClaimCause::operator_:
      return FenceReason::operator_;
    case ClaimCause::force:
      break;
  }
  return FenceReason::force;
}

FenceRule FenceRules::decide(Instant now, PoolIndex pool) const {
  const FenceReason why = reason(now, pool);
  if (why == FenceReason::none) return FenceRule::not_needed;
  const EnginePolicy& policy = view_.config.policy;
  const PartnerTracker& partner = view_.partner;
  const bool claims = why != FenceReason::held_writes;
  return first_rule_against(
      {.reason = why,
       .proof_at_hand = claims && view_.proof_for(pool) != nullptr,
       .shutting_down = view_.lifecycle.shutting_down(),
       .takeover_off = !policy.automatic_takeover || view_.inhibitions.blocks_takeover(pool) || view_.poison.pending(),
       .partner_asks = partner.wants_fence(pool),
       .never_heard = never_heard(),
       .disks_suffice = disks_suffice(pool),
       .disks_quiet = disks_quiet(),
       .preempted = view_.signs.preempted(),
       .partner_lives = split() && view_.signs.partner_lives(),
       .only_partner_has_clients = partner_may_be_serving() && view_.network.only_partner_reachable(pool),
       .quorum_withholds = view_.source().withholds_fence(now),
       .only_partner_has_copy = only_copy_on_partner().has_value(),
       .signs_pending = split() && view_.signs.undecided(),
       .only_lease_left = only_lease_left(now, pool, why),
       .answer_pending = (view_.power.reads_off() && wants_power_state(now)) || view_.contact.pending(),
       .turn_has_come = now >= fence_at(now, pool),
       .devices_rest = view_.fence.phase() == FenceCoordinator::Phase::backing_off && view_.fence.failing(),
       .limit_reached = !view_.fence.counted() && view_.limit.reached(now) &&
                        !(only_disks(pool) && view_.signs.partner_has_no_disks())});
}

// The witness decides between two bound nodes, and nothing else lets a bound node write alone.
bool FenceRules::only_lease_left(Instant now, PoolIndex pool, FenceReason reason) const {
  // Without the arbiter, only power readings can renew the lease that a start needs. A fence alone would only do harm.
  if (reason == FenceReason::takeover && view_.node_lease.binds(pool) && view_.node_lease.needs_power_readings(now) &&
      !view_.config.policy.queries_power)
    return true;
  if (reason != FenceReason::held_writes)
    return view_.partner_leases.armed() && (!view_.config.policy.fences || claim(pool).fence_failed);
  return view_.node_lease.fresh(now) ? view_.witness.available(pool) : view_.witness.required(pool);
}

bool FenceRules::never_heard() const {
  const std::optional<Contact>& contact = view_.partner.contact().get();
  return !contact || (split() && !contact->ended_at && tie_break().partner.acting > Duration{});
}

bool FenceRules::disks_suffice(PoolIndex pool) const {
  return view_.config.policy.fences_disks && view_.config.pools[pool].reserves_disks && !only_daemon_lost(pool);
}

// If both nodes are alone, one of them goes first.
bool FenceRules::disks_quiet() const {
  const Duration turn = view_.config.own_side() == ccm::PairSide::lower ? Duration{} : 2 * view_.config.policy.silence;
  return view_.store.wanted().pair.signs_tested && view_.signs.quiet_for(LastContact::kPartnerWait + turn) &&
         view_.lifecycle.last_step() >= view_.partner.contact().wait_ends() + turn;
}

bool FenceRules::only_disks(PoolIndex pool) const {
  return automatic(pool) && (never_heard() || only_copy_on_partner());
}

bool FenceRules::may_claim_unsettled(Instant now, PoolIndex pool) const {
  const LastContact& contact = view_.partner.contact();
  if (!contact.alone() || view_.proof_for(pool) != nullptr) return true;
  if (now < contact.wait_ends() || !is_silent(view_.partner.verdict())) return false;
  return view_.power.reads_off() || (disks_suffice(pool) && disks_quiet()) || lease_decides_alone(now);
}

bool FenceRules::lease_decides_alone(Instant now) const {
  return view_.partner_leases.armed() && view_.node_lease.fresh(now) && !view_.source().partner_is_member();
}

const Claim& FenceRules::claim(PoolIndex pool) const {
  static constexpr Claim kAutomatic;
  return view_.write_holds.may_write(pool) && !view_.pools[pool].claims() ? kAutomatic : view_.pools[pool].claim();
}

bool FenceRules::awaits_proof(PoolIndex pool) const {
  return view_.pools[pool].in(PoolState::fencing) || view_.write_holds.awaits_proof(pool);
}

bool FenceRules::automatic(PoolIndex pool) const { return claim(pool).automatic() && !view_.partner.wants_fence(pool); }

bool FenceRules::split() const { return view_.partner.verdict() == Verdict::unreachable || view_.partner.deaf(); }

bool FenceRules::disks_decide() const { return split() && (view_.signs.agreed() || view_.signs.quiet_since()); }

bool FenceRules::partner_may_be_serving() const {
  const Verdict verdict = view_.partner.verdict();
  return verdict != Verdict::hung && verdict != Verdict::panicked && verdict != Verdict::storage_stalled;
}

std::optional<PoolIndex> FenceRules::only_copy_on_partner() const {
  for (PoolIndex i = 0; partner_may_be_serving() && i < view_.pools.size(); ++i) {
    if (view_.copies.may_be_only_on_partner(i) && !view_.inhibitions.stopped(i)) return i;
  }
  return std::nullopt;
}

bool FenceRules::wants_power_state(Instant now) const {
  if (!view_.config.policy.queries_power || view_.partner.verdict() != Verdict::unreachable) return false;
  if (!view_.placement().decides_takeovers()) return view_.placement().wants_power_state();
  if (view_.node_lease.needs_power_readings(now) || lacks_proof()) return true;
  const LastContact& contact = view_.partner.contact();
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const bool waits = contact.alone() && now >= contact.wait_ends() && view_.pools[i].in(PoolState::unsettled);
    if (waits && view_.may_take_automatically(i)) return true;
  }
  return view_.fence.phase() == FenceCoordinator::Phase::backing_off ||
         (view_.power.reads_off() && any_in(view_.pools, PoolState::claiming));
}

bool FenceRules::lacks_proof() const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (view_.write_holds.depends_on_partner(i) ||
        (view_.pools[i].in(PoolState::fencing) && view_.proof_for(i) == nullptr))
      return true;
  }
  return false;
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

std::optional<Turns> FenceRules::turns(PoolIndex pool) const {
  const bool at_once = claim(pool).cause == ClaimCause::force || view_.partner.wants_fence(pool);
  if (at_once || !split() || never_heard()) return std::nullopt;
  const std::optional<Turns> regular = turns_in(tie_break(), turns_since());
  const std::optional<Instant> extra = extra_turn_at();
  if (!regular || !extra) return regular;
  const Instant first = *extra + view_.config.policy.fence_delay;
  const Instant next = std::max(regular->first, regular->next(first + regular->length, Duration{}));
  return Turns{.first = first, .length = regular->length, .period = next - first};
}

Instant FenceRules::fence_at(Instant now, PoolIndex pool) const {
  if (claim(pool).cause == ClaimCause::force) return {};
  if (view_.partner.wants_fence(pool)) return view_.partner.incoming_power_off().until().value_or(Instant());
  const Instant due = std::max({now, automatic(pool) ? claimed_fence_at(pool) : ordered_fence_at(now), safe_at()});
  const std::optional<Turns> own = turns(pool);
  const Duration delay = view_.config.policy.fence_delay;
  return own ? own->next(due + delay, std::min(kRoundWindow, own->length)) - delay : due;
}

Instant FenceRules::ordered_fence_at(Instant now) const {
  // Just after hapaird starts, allow a full silence timeout for the partner to be heard.
  if (view_.partner.verdict() == Verdict::unknown)
    return std::max(view_.partner.silence_over_at(), view_.lifecycle.started_at() + view_.partner.silence_timeout());
  // The partner may have the quorum, so let its fence pass first.
  if (const auto& theirs = view_.partner.view(); theirs && view_.source().withholds_fence(now))
    return view_.partner.silence().turns_since() + theirs->fence_timing.wait + theirs->fence_timing.acting +
           kSplitMargin;
  return is_silent(view_.partner.verdict()) ? automatic_fence_at() : view_.partner.silence_over_at();
}

Instant FenceRules::claimed_fence_at(PoolIndex pool) const {
  Instant due =
      std::max(automatic_fence_at(), claim(pool).written_at + std::min(kVerdictRefresh, view_.config.policy.silence));
  // After the client network recovers, wait: a link's carrier returns before its traffic does.
  due = std::max(due, view_.network.reconnected_at(pool) + view_.partner.silence_timeout());
  // The partner is probably rebooting. Delay the fence, because its next boot ID will prove that it has stopped.
  const bool unserved = view_.pools[pool].claims() || view_.pools[pool].in(PoolState::starting);
  if (view_.partner.proof().is_from(ProofSource::shutdown) && unserved)
    due = std::max(due, view_.partner.silence().turns_since() + view_.config.policy.reboot_silent);
  return due;
}

Instant FenceRules::safe_at() const {
  Instant due;
  // The partner may be fencing out of turn (rule 2 in disk_signs.h), so wait until that fence would have ended.
  if (const auto disturbed_at = view_.signs.disturbed_at(); disturbed_at && split()) {
    const FenceTiming theirs = tie_break().partner;
    due = *disturbed_at + theirs.wait + theirs.acting + kSplitMargin;
  }
  if (const auto until = view_.source().partner_may_fence_until(); until && split() && view_.partner.contact().get()) {
    const FenceTiming theirs = view_.partner.contact().get()->partner;
    due = std::max(due, *until + theirs.wait + theirs.acting + kSplitMargin);
  }
  if (const auto until = view_.partner.incoming_power_off().until()) due = std::max(due, *until + kSplitMargin);
  return due;
}

// The tie-break applies wherever the partner's daemon may be running and may see this node in the same state.
Instant FenceRules::automatic_fence_at() const {
  if (const std::optional<Instant> extra = extra_turn_at()) return std::max(*extra, view_.partner.silence_over_at());
  const Verdict verdict = view_.partner.verdict();
  Instant due = turns_since() + view_.partner.silence_timeout();
  if (!is_silent(verdict)) due = std::max(due, view_.partner.down_at().value_or(due));
  const bool mutual = split() || verdict == Verdict::ccm_gone || verdict == Verdict::storage_stalled;
  if (mutual && !view_.partner.contact().alone()) due += split_delay(tie_break());
  return std::max(due, view_.partner.silence_over_at());
}

TieBreak FenceRules::tie_break() const {
  // With Corosync, no tie-break is needed: only the node with quorum fences an unreachable partner.
  const bool reachable =
      view_.partner.verdict() == Verdict::ccm_gone || view_.partner.verdict() == Verdict::storage_stalled;
  if (!reachable && view_.source().breaks_ties()) return {};
  const std::optional<Contact>& contact = view_.partner.contact().get();
  if (!contact) return {};
  return {.own = contact->own,
          .partner = contact->partner,
          .name_sorts_first = view_.config.own_side() == ccm::PairSide::lower,
          .own_link_down = contact->own_link_down || view_.partner.silence().own_link_was_down()};
}

// Both nodes count from the end of their contact, even if a daemon was down then.
Instant FenceRules::turns_since() const {
  const std::optional<Contact>& contact = view_.partner.contact().get();
  return split() && contact && contact->ended_at ? *contact->ended_at : view_.partner.silence().turns_since();
}

bool FenceRules::turns_fixed() const {
  const PartnerTracker& partner = view_.partner;
  if (!split() || partner.proven_down() || partner.went_down() || !view_.placement().decides_takeovers() ||
      tie_break().partner.acting == Duration{}) {
    return false;
  }
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (awaits_proof(i) || view_.pools[i].in(PoolState::elsewhere, PoolState::claiming)) return true;
  }
  return false;
}

bool FenceRules::provable(PoolIndex pool) const {
  return view_.config.policy.fences || (view_.partner_leases.armed() && !view_.source().partner_keeps_lease()) ||
         view_.proof_for(pool) != nullptr;
}

bool FenceRules::needs_confirmation(PoolIndex pool) const { return !view_.partner.responds() && !provable(pool); }

}  // namespace hapair::agent
