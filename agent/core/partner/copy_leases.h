// With mailbox disks as a witness, the partner may write alone without a word from this node. This class decides
// whether this node's copy may still be started. lease/witness_ballots.h is the partner's side, and
// tests/model/witness.pml checks the argument.
//
// Terms
//   bound     It starts the pool only within kCopyLease of a clean read. It is bound while its node lease binds it.
//             It is also bound from its start, because an earlier hapaird may have been, until the partner has
//             acknowledged its status with both copies connected and current. It stays bound after its lease, until
//             a partner that still has its data has reported that it did not write alone.
//   clean     The witness shows no decision or vote for the partner above the harmless epoch.
//   harmless  An epoch is harmless if the partner published it while both copies were connected and current, if it was
//             decided for this node, or if it was found decided while this node was not bound.
//
// Invariant: a copy that lacks a write which the witness has allowed is not started.
//
// Proof
//   1. The partner counts a ballot only if it began while this node was bound and without a link, and only until the
//      next connection.
//   2. The ballot's epoch is above all that the partner had published or the witness had decided, so it is not
//      harmless. This node begins no ballot after a read that is not clean, so it cannot decide a higher one.
//   3. Every read that begins after the decision shows it (ownership_ballot.h).
//   4. After an earlier read, DRBD holds the start until this node has a ballot of its own. By 2, it gets none.
//
// Not covered: a node whose clock stops, as in a paused virtual machine, and the cases in ownership_ballot.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>
#include "agent/core/model/engine_events.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"

namespace hapair::agent {

inline constexpr Duration kCopyLease = std::chrono::seconds(10);

class CopyLeases {
 public:
  CopyLeases(const EngineConfig& config, const Lifecycle& lifecycle, const OwnershipStore& store,
             const PartnerTracker& partner);

  void on_seen(const CopySeen& seen);
  // A ballot that began at `began` has shown what is decided.
  void on_learned(PoolIndex pool, Instant began, const BallotOutcome& outcome);
  // Called at every step.
  void update();
  void add_wakeups(Wakeup& wakeup) const;

  [[nodiscard]] bool applies(PoolIndex pool) const { return config_.has_witness() && config_.pools[pool].replicated; }
  [[nodiscard]] bool allows_start(PoolIndex pool) const;
  [[nodiscard]] bool read_clean(PoolIndex pool) const;
  // The highest decision that this hapaird has seen.
  [[nodiscard]] Epoch decided(PoolIndex pool) const { return entries_[pool].decided; }
  // By the newest read, however old that is.
  [[nodiscard]] bool clean(PoolIndex pool) const { return entries_[pool].partner_epoch <= entries_[pool].harmless; }
  [[nodiscard]] Epoch harmless(PoolIndex pool) const { return entries_[pool].harmless; }
  [[nodiscard]] bool awaits_acknowledgment(PoolIndex pool) const {
    return entries_[pool].bound && !partner_.has_seen(1);
  }

 private:
  struct Entry {
    bool bound = false;
    bool was_bound = false;
    Epoch harmless;
    Epoch decided;
    Epoch partner_epoch;             // the highest that the newest read shows for the partner; may be 0
    std::optional<Instant> read_at;  // when that read began
  };

  [[nodiscard]] bool bound(PoolIndex pool) const {
    return entries_[pool].bound || entries_[pool].was_bound || (applies(pool) && store_.wanted().pair.bound);
  }

  const EngineConfig& config_;
  const Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  std::vector<Entry> entries_;
};

}  // namespace hapair::agent
