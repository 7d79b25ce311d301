// Both nodes' copies of each replicated pool, and which of them may be served. A pool on shared disks always may.
#pragma once

#include <cstdint>
#include <vector>
#include "agent/core/messages/outbox.h"
#include "agent/core/model/copy_state.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/copy_leases.h"
#include "agent/core/partner/partner_tracker.h"

namespace hapair::agent {

class Copies {
 public:
  Copies(const EngineConfig& config, Outbox& out, OwnershipStore& store, const PartnerTracker& partner,
         const CopyLeases& leases);

  void on_seen(Instant now, const CopySeen& seen);
  // Called at every step.
  void follow_partner();
  // `digest` identifies the mailbox disks, and is 0 until they are read.
  void follow_witness(std::uint64_t digest);
  // A shutdown takes the copies down, which is no failure of their disks.
  void expect_removal() { leaving_ = true; }
  void store_agreement(PoolIndex pool);

  [[nodiscard]] bool replicated(PoolIndex pool) const { return config_.pools[pool].replicated; }
  [[nodiscard]] const CopySeen& own(PoolIndex pool) const { return entries_[pool].own; }
  // Empty while the partner does not answer.
  [[nodiscard]] PublishedCopy partners(PoolIndex pool) const;
  [[nodiscard]] bool held(PoolIndex pool) const { return own(pool).hold != 0; }
  // This node can confirm that the partner's copy has every write, which the partner cannot know after a boot.
  [[nodiscard]] bool vouches(PoolIndex pool) const;
  // DRBD calls the copy current, but the other node may have written alone. If that node has lost its disk since, a
  // connection would make this the only current copy.
  [[nodiscard]] bool doubted(PoolIndex pool) const;
  [[nodiscard]] bool partner_doubted(PoolIndex pool) const;

  [[nodiscard]] bool eligible(PoolIndex pool) const;
  [[nodiscard]] bool partner_eligible(PoolIndex pool) const;
  // The other node's copy will not be current in a moment, as it may be while both connect after a boot.
  [[nodiscard]] bool only_here(PoolIndex pool) const;
  [[nodiscard]] bool only_on_partner(PoolIndex pool) const;
  // Also for a silent partner: this copy cannot be served, and nothing says that the other one cannot either.
  [[nodiscard]] bool may_be_only_on_partner(PoolIndex pool) const;

 private:
  // A resynchronization ends on its target first. If the link fails at that moment, the source still takes its copy
  // for the only current one. A current copy therefore counts only once the partner has reported otherwise.
  enum class Agreement : std::uint8_t { not_heard, doubted, confirmed };
  struct Entry {
    CopySeen own;
    Agreement agreement = Agreement::not_heard;
    bool ahead = false;   // this node may have written alone since the last connection
    bool stored = false;  // the last StoreAgreement
    WitnessRecord stored_witness;
    std::uint64_t witness = 0;  // the mailbox disks that would show the partner's ballot
  };

  void note_in_sync(PoolIndex pool, std::optional<Epoch> at);
  [[nodiscard]] bool current_by_witness(PoolIndex pool) const;

  const EngineConfig& config_;
  Outbox& out_;
  OwnershipStore& store_;
  const PartnerTracker& partner_;
  const CopyLeases& leases_;
  std::vector<Entry> entries_;
  std::uint64_t witness_ = 0;
  bool leaving_ = false;
};

}  // namespace hapair::agent
