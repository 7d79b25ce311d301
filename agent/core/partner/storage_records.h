// The record of each pool's storage, of which both nodes keep a copy. The status page shows a summary of each, and the
// node with the newer record sends it until the summaries agree.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"

namespace hapair::agent {

class StorageRecords {
 public:
  StorageRecords(const EngineConfig& config, Outbox& out, const OwnershipStore& store, const PartnerTracker& partner)
      : config_(config), out_(out), store_(store), partner_(partner) {}

  // Forgets the pools that are no longer configured.
  void load(Instant now, const Started& started);
  // Writes a new revision, which is above all that were written under an earlier epoch.
  void put(PoolIndex pool, StorageMap storage, bool untried);
  void set_tried(PoolIndex pool);
  // A node that `serves` the pool knows best what its storage is, so it outbids a record of other storage.
  void take_from_partner(PoolIndex pool, const StorageRecord& theirs, bool serves);
  void on_saved(Instant now, const StorageRecordsSaved& saved);
  // Saves and sends what is due.
  void run(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

  [[nodiscard]] const StorageRecordSet& all() const { return records_; }
  [[nodiscard]] const StorageRecord& of(PoolIndex pool) const { return records_.at(config_.pools[pool].name); }
  [[nodiscard]] const StorageSummary& summary(PoolIndex pool) const { return summaries_[pool]; }
  // From the partner's last status. Null if it keeps no records, or does not have the pool.
  [[nodiscard]] const StorageSummary* partners(PoolIndex pool) const;
  [[nodiscard]] bool partner_has_newer(PoolIndex pool) const;
  // The newer record names other storage.
  [[nodiscard]] bool outdated(PoolIndex pool) const;
  // The record was written before this node's current epoch, and the partner is not known to have it.
  [[nodiscard]] bool needs_new_revision(PoolIndex pool) const;
  // No write is pending. A failed one is repeated, but nothing waits for that.
  [[nodiscard]] bool settled() const { return !dirty_ && answered_serial_ == serial_; }
  // The partner has stored the same record.
  [[nodiscard]] bool shared(PoolIndex pool) const;

 private:
  StorageRecord& edit(PoolIndex pool);
  [[nodiscard]] std::uint64_t first_revision(PoolIndex pool) const;
  [[nodiscard]] bool is_due_to_partner(PoolIndex pool) const;

  const EngineConfig& config_;
  Outbox& out_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  StorageRecordSet records_;
  std::vector<StorageSummary> summaries_ = std::vector<StorageSummary>(config_.pools.size());
  bool dirty_ = false;
  bool failing_ = false;
  std::uint64_t serial_ = 0;
  std::uint64_t answered_serial_ = 0;
  std::optional<Instant> save_again_at_;
  std::optional<Instant> send_again_at_;
};

}  // namespace hapair::agent
