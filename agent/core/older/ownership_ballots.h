// Beside a partner before 0.5.0, ballots on a pool's slot commit an ownership or a claim, and reads renew the owner's
// lease. The safety argument is in agent/core/arbiter/lease.h.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/arbiter/ownership_reader.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/lease/pool_slot.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class OwnershipBallots {
 public:
  struct Entry {
    std::optional<ccm::OwnershipDecision> own;
    Instant checked_at;
    Instant read_at;
    ClaimObservation shows = ClaimObservation::none;
    std::optional<ccm::OwnershipDecision> claim;
    Instant claim_committed_at;
  };

  OwnershipBallots(PairState& state, const LeaseBasis& basis, const PartnerLeases& theirs, std::vector<PoolSlot>& slots)
      : state_(state), basis_(basis), theirs_(theirs), slots_(slots) {}

  std::vector<LeaseSource::Check> on_disks_read(Instant now, const OwnershipSeen& event);
  // Adopts a decision that names this node as the owner, even if an earlier hapaird committed it.
  void take_ownership(Instant now, PoolIndex pool);
  void take_claim(Instant now, PoolIndex pool);
  void forget_claim(PoolIndex pool) { entries_[pool].claim.reset(); }
  void update(PoolIndex pool);
  void read_soon(Instant now, PoolIndex pool) { entries_[pool].read_at = now; }
  // Returns true if a read begins.
  bool poll_read(Instant now, PoolIndex pool);
  void add_wakeups(Wakeup& wakeup, PoolIndex pool) const;

  [[nodiscard]] const Entry& of(PoolIndex pool) const { return entries_[pool]; }
  [[nodiscard]] bool runs(PoolIndex pool) const;
  [[nodiscard]] bool read_overdue(Instant now, PoolIndex pool) const;
  [[nodiscard]] PoolBallot next_ballot(PoolIndex pool, bool claim_holds) const;
  [[nodiscard]] Instant claim_at(PoolIndex pool, bool awaits_link_loss) const;
  [[nodiscard]] bool partner_claimed(PoolIndex pool) const;
  [[nodiscard]] bool confirms_owner(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> expiry_at(PoolIndex pool) const;
  [[nodiscard]] std::optional<TakeoverPermit> expiry_permit(Instant now, PoolIndex pool) const;

 private:
  // The epoch at which the partner is known to own the pool.
  [[nodiscard]] std::optional<Epoch> partner_epoch(PoolIndex pool) const;

  PairState& state_;
  const LeaseBasis& basis_;
  const PartnerLeases& theirs_;
  std::vector<PoolSlot>& slots_;
  std::vector<Entry> entries_ = std::vector<Entry>(slots_.size());
};

}  // namespace hapair::agent
