#include "agent/core/partner/copy_leases.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

CopyLeases::CopyLeases(const EngineConfig& config, const Lifecycle& lifecycle, const OwnershipStore& store,
                       const PartnerTracker& partner)
    : config_(config), lifecycle_(lifecycle), store_(store), partner_(partner), entries_(config.pools.size()) {
  for (PoolIndex i = 0; i < entries_.size(); ++i) entries_[i].bound = applies(i);
}

void CopyLeases::on_seen(const CopySeen& seen) {
  Entry& entry = entries_[seen.pool];
  if (applies(seen.pool)) entry.harmless = std::max(entry.harmless, seen.witness_earlier.harmless);
}

// A vote alone is never harmless, because a later ballot may complete it.
void CopyLeases::on_learned(PoolIndex pool, Instant began, const BallotOutcome& outcome) {
  if (!applies(pool)) return;
  Entry& entry = entries_[pool];
  const ccm::OwnershipValue& decided = outcome.decided.value;
  entry.decided = decided.epoch;
  if (!bound(pool) || decided.owner == config_.own_side()) entry.harmless = std::max(entry.harmless, decided.epoch);
  entry.partner_epoch = outcome.vote && outcome.vote->owner != config_.own_side() ? outcome.vote->epoch : decided.epoch;
  entry.read_at = began;
}

void CopyLeases::update() {
  const auto connected = [this](PoolIndex pool) {
    const PartnerPool* theirs = applies(pool) ? partner_.pool(pool) : nullptr;
    return theirs != nullptr && theirs->copy.linked && theirs->copy.state == CopyState::current;
  };
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    Epoch& harmless = entries_[i].harmless;
    if (applies(i)) harmless = std::max(harmless, store_.wanted(i).in_sync_at.value_or(Epoch()));
    if (applies(i) && store_.wanted().pair.bound) {
      entries_[i].was_bound = true;
    } else if (const PartnerPool* theirs = partner_.responds() ? partner_.pool(i) : nullptr) {
      entries_[i].was_bound &= theirs->copy.state != CopyState::current && theirs->copy.state != CopyState::unknown;
    }
    if (!connected(i)) continue;
    harmless = std::max({harmless, partner_.pool(i)->epoch, partner_.pool(i)->ballot_epoch});
    if (partner_.has_seen(1)) entries_[i].bound = false;
  }
}

bool CopyLeases::allows_start(PoolIndex pool) const {
  const std::optional<DownProof>& proof = partner_.proof().get();
  return !bound(pool) || read_clean(pool) || (clean(pool) && proof && proof->vouches_for_copies);
}

bool CopyLeases::read_clean(PoolIndex pool) const {
  const std::optional<Instant>& read_at = entries_[pool].read_at;
  return read_at && lifecycle_.last_step() < *read_at + kCopyLease && clean(pool);
}

void CopyLeases::add_wakeups(Wakeup& wakeup) const {
  for (const Entry& entry : entries_) {
    if (entry.read_at) wakeup.if_ahead(*entry.read_at + kCopyLease);
  }
}

}  // namespace hapair::agent
