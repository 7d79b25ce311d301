#include "agent/core/partner/partner_ownership.h"

#include "agent/core/model/partner_view.h"

namespace hapair::agent {

PartnerOwnership::PartnerOwnership(const EngineConfig& config, OwnershipStore& store, const PartnerTracker& partner)
    : config_(config), store_(store), partner_(partner) {}

void PartnerOwnership::follow(PoolIndex pool, PoolState state) {
  const PartnerPool* theirs = partner_.pool(pool);
  if (theirs == nullptr || theirs->owner != PoolOwner::publisher || !partner_holds(pool, state)) return;
  const PoolDurable& mine = store_.wanted(pool);
  const Epoch epoch = std::max(mine.epoch, theirs->epoch);
  const bool known =
      mine.owner == config_.partner && mine.epoch == epoch && !mine.released && !mine.held && !mine.earlier_boot;
  if (known) return;
  store_.give_up(pool);
  PoolDurable& record = store_.edit(pool);
  record.owner = config_.partner;
  record.epoch = epoch;
  record.released = false;
  record.earlier_boot = false;
}

bool PartnerOwnership::partner_holds(PoolIndex pool, PoolState state) const {
  const PartnerPool& theirs = *partner_.pool(pool);
  const PoolDurable& mine = store_.wanted(pool);
  // A silent partner's last status may be from before this node took the pool and stopped it.
  if (state == PoolState::unsettled && !partner_.responds() && mine.owner == config_.self &&
      theirs.state == PoolState::serving && theirs.epoch < mine.epoch)
    return false;
  if (may_run(theirs)) return true;
  if (theirs.state == PoolState::claiming || theirs.state == PoolState::fencing) return true;
  // Both ask at once: the newer ownership goes first, then the home node.
  if (theirs.state == PoolState::asking && state == PoolState::asking) {
    const Epoch other = theirs.owner == PoolOwner::publisher ? theirs.epoch : Epoch();
    const Epoch own = store_.durable(pool).owner == config_.self ? store_.durable(pool).epoch : Epoch();
    return other > own || (other == own && !config_.at_home(pool));
  }
  if (theirs.owner != PoolOwner::publisher || theirs.released) return false;
  if (mine.owner != config_.self) return true;
  return theirs.epoch > mine.epoch || (theirs.epoch == mine.epoch && !config_.at_home(pool));
}

bool PartnerOwnership::partner_runs_above(PoolIndex pool) const {
  const PartnerPool* theirs = partner_.pool(pool);
  if (theirs == nullptr || theirs->owner != PoolOwner::publisher) return false;
  if (theirs->state != PoolState::starting && theirs->state != PoolState::serving) return false;
  const Epoch mine = store_.wanted(pool).epoch;
  // With equal epochs, the home node keeps the pool.
  return theirs->epoch > mine || (theirs->epoch == mine && !config_.at_home(pool));
}

bool PartnerOwnership::partner_took(PoolIndex pool) const {
  const PartnerPool* theirs = partner_.pool(pool);
  return theirs != nullptr && theirs->owner == PoolOwner::publisher && theirs->epoch > store_.wanted(pool).epoch;
}

// A release raises the epoch by one, and a claim by more.
bool PartnerOwnership::partner_claimed(PoolIndex pool) const {
  const PoolDurable& mine = store_.wanted(pool);
  return mine.owner == config_.self && partner_took(pool) && partner_.pool(pool)->epoch > mine.epoch.next();
}

Epoch PartnerOwnership::known_epoch(PoolIndex pool) const {
  const PartnerPool* theirs = partner_.pool(pool);
  return std::max({store_.wanted(pool).epoch, partner_.status().earlier_epoch(pool), floors_[pool],
                   theirs ? theirs->epoch : Epoch(), theirs ? theirs->claim : Epoch()});
}

Epoch PartnerOwnership::epoch_to_claim(PoolIndex pool, bool uses_leases) const {
  // Skip one epoch: the partner may have taken it with this node's consent just before going silent.
  Epoch claim = known_epoch(pool).next().next();
  // Skip another: the partner may have claimed a released pool when this node's lease expired.
  if (uses_leases && store_.wanted(pool).released) claim = claim.next();
  // One node's claims are odd and the other's even, so two nodes without contact never claim the same epoch.
  const bool partners_turn = claim.value() % 2 == (config_.own_side() == ccm::PairSide::lower ? 0 : 1);
  return partners_turn ? claim.next() : claim;
}

std::optional<TakeoverPermit> PartnerOwnership::release_permit(PoolIndex pool) const {
  return TakeoverPermit::from_release(store_.wanted(pool), *partner_.pool(pool), known_epoch(pool),
                                      partner_.status().channel());
}

std::optional<TakeoverPermit> PartnerOwnership::consent_permit(PoolIndex pool, std::uint64_t asked_serial) const {
  return TakeoverPermit::from_consent(store_.wanted(pool), *partner_.pool(pool), known_epoch(pool), *partner_.view(),
                                      config_.run_id, asked_serial, partner_.status().channel());
}

std::optional<TakeoverPermit> PartnerOwnership::kept_permit(PoolIndex pool) const {
  const std::optional<KeptPool>& kept = store_.kept(pool);
  return kept ? TakeoverPermit::from_kept(store_.wanted(pool), *kept, config_.self) : std::nullopt;
}

std::optional<TakeoverPermit> PartnerOwnership::proof_permit(Instant now, PoolIndex pool,
                                                             const DownProof& proof) const {
  return TakeoverPermit::from_proof(store_.durable(pool), proof, known_epoch(pool), now);
}

// A partner that obeyed a poison order keeps running, so ignore the epoch of its claim. If it later proves that claim,
// its epoch must not lose to this node's.
std::optional<TakeoverPermit> PartnerOwnership::poison_permit(PoolIndex pool, const FenceReport& report) const {
  const PartnerPool* theirs = partner_.pool(pool);
  return TakeoverPermit::from_poison(
      store_.durable(pool), report,
      std::max({store_.wanted(pool).epoch, floors_[pool], theirs ? theirs->epoch : Epoch()}));
}

}  // namespace hapair::agent
