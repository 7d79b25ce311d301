#include "agent/core/view/engine_state.h"

#include <algorithm>
#include "agent/core/lease/mailbox_source.h"
#include "agent/core/lease/quorum_source.h"
#include "agent/core/messages/node_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/partner/silence.h"
#include "agent/core/placement/pacemaker_placement.h"
#include "agent/core/placement/pair_placement.h"

namespace hapair::agent {

namespace {

// These three functions depend on the arbiter, which cannot change without a restart.
msg::Wording wording_for(const EnginePolicy& policy) {
  return {.pacemaker = policy.cluster_decides, .corosync = policy.lease_arbiter == LeaseArbiter::quorum};
}

std::unique_ptr<LeaseSource> make_lease_source(PairState& s, const LeaseBasis& basis, const PartnerLeases& theirs,
                                               WitnessBallots& witness, NodeSlot& node_slot) {
  switch (s.config.policy.lease_arbiter) {
    case LeaseArbiter::mailbox:
      return std::make_unique<MailboxSource>(s, basis, theirs, witness, node_slot);
    case LeaseArbiter::quorum:
      return std::make_unique<QuorumSource>(s.config, s.out, s.lifecycle, s.store, s.partner, s.pools, basis, theirs);
    case LeaseArbiter::none:
      break;
  }
  return std::make_unique<LeaseSource>();
}

std::unique_ptr<Placement> make_placement(PairState& s, const LeaseSource& source, const PowerPoll& power) {
  if (!s.config.policy.cluster_decides)
    return std::make_unique<PairPlacement>(s.config, s.inhibitions, s.partner, s.pools, s.copies, source);
  return std::make_unique<PacemakerPlacement>(
      s.out, s.lifecycle, s.store, s.poison, s.partner, s.ownership, s.pools,
      ClusterNotifier(s.config, s.out, s.lifecycle, s.strain, s.store, s.partner, power));
}

}  // namespace

EngineState::EngineState(const EngineConfig& initial)
    : PairState(initial, wording_for(initial.policy)),
      basis(config, out, store, config.policy.lease_arbiter != LeaseArbiter::none),
      source_(make_lease_source(*this, basis, partner_leases, witness, node_slot)),
      placement_(make_placement(*this, *source_, power)) {}

PoolFacts EngineState::facts(Instant now, PoolIndex pool) const {
  const PartnerPool* theirs = partner.pool(pool);
  return {.now = now,
          .order = placement().order(pool),
          .shutting_down = lifecycle.shutting_down(),
          .hands_over = inhibitions.hands_over(pool),
          .in_maintenance = inhibitions.in_maintenance(pool),
          .takeover_inhibited = inhibitions.blocks_takeover(pool),
          .stop_wanted = inhibitions.stopped(pool),
          .barred = inhibitions.bars(pool),
          .pinned_here = inhibitions.directed(pool, Directive::kPins) ? std::optional(inhibitions.prefers_here(pool))
                                                                      : std::nullopt,
          .partner_in_standby = partner.view() && partner.view()->in_standby(),
          .copy_eligible = copies.eligible(pool),
          .only_copy_here = copies.only_here(pool),
          .poisoned = poison.pending(),
          .partner_responds = partner.responds(),
          .evacuating = evacuation.active(),
          .partner_can_take = partner_can_take(pool),
          .may_claim_unsettled = pools[pool].in(PoolState::unsettled) && rules.may_claim_unsettled(now, pool),
          .partner_proven_down = partner.proof().covers(pool),
          .partner_failed = theirs != nullptr && theirs->failed_there && holds_nothing(*theirs),
          .partner_silent = is_silent(partner.verdict()),
          .partner_runs_above = ownership.partner_runs_above(pool),
          .partner_obeyed_poison = history.last() && history.last()->by_partner && !partner.proof().covers(pool),
          .lease_expired = !node_lease.allows_start(now, pool),
          .lease_claimed = node_lease.lost(now, pool),
          .epoch_to_claim = ownership.epoch_to_claim(pool, basis.enabled()),
          .next_serial = publisher.next_serial(),
          .offer_timeout = placement().offer_timeout(),
          .channel = partner.status().channel()};
}

// A partner that has shut down may still have a current copy, which would hold the start.
const DownProof* EngineState::proof_for(PoolIndex pool) const {
  const StoredProof& proof = partner.proof();
  const bool copy_left = proof.is_from(ProofSource::shutdown) && copies.replicated(pool) &&
                         copies.own(pool).state != CopyState::sole && !witness.available(pool);
  if (!proof.covers(pool) || copy_left || signs.doubts(*proof.get(), pool)) return nullptr;
  // The partner may have returned unseen, or without the pair's key. A proof that was made since still counts.
  const heartbeat::Verdict verdict = partner.verdict();
  const bool blind = verdict == heartbeat::Verdict::unknown || verdict == heartbeat::Verdict::unproven;
  const bool usable = !blind || proof.get()->at >= std::max(partner.assessment().since, lifecycle.started_at());
  return usable ? &*proof.get() : nullptr;
}

// Only the partner itself can show that. A fence cannot: a hypervisor reports a suspended machine as off.
bool EngineState::partner_unmounted(PoolIndex pool) const {
  if (partner.proof().is_from(ProofSource::reboot) || partner.proof().is_from(ProofSource::shutdown)) return true;
  const PartnerPool* theirs = partner.responds() ? partner.pool(pool) : nullptr;
  if (theirs == nullptr || theirs->in_use) return false;
  return theirs->state == PoolState::unsettled || theirs->state == PoolState::elsewhere ||
         theirs->state == PoolState::requesting || theirs->state == PoolState::released;
}

std::string EngineState::poison_obstacle() const {
  if (lifecycle.offline()) return lifecycle.offline_reason();
  if (!store.unlisted_pool().empty()) return out.render(msg::StartedPoolMissing{store.unlisted_pool().view()});
  for (PoolIndex i = 0; i < pools.size(); ++i) {
    const PoolMachine& pool = pools[i];
    if (pool.in(PoolState::failed) && poison.stop_retried(i)) return out.render(i, msg::StopFailed{pool.failure()});
    if (pool.idle() && pool.storage().in_use() && !pool.storage().pending(StorageCheck::Purpose::consent))
      return out.render(i, msg::StopFailed{out.render(msg::StorageNotFreed{pool.storage().holder()})});
  }
  return {};
}

}  // namespace hapair::agent
