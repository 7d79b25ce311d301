// Holds back each start of a resource until there is a StorageProof for it, or refuses it.
//
// Storage that has no record yet gets one before it is used. The partner sees that first, so two nodes cannot each take
// one disk for a different pool.
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "agent/core/flow/storage_keeper.h"
#include "agent/core/ownership/storage_proof.h"

namespace hapair::agent {

class StartGate {
 public:
  StartGate(EngineState& state, StorageKeeper& keeper, PoolDriver& driver)
      : view_(state), records_(state.storage_records), keeper_(keeper), driver_(driver) {}

  // Returns true if a start has left the gate, so that the pools may move on.
  bool run(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Entry {
    std::optional<Instant> due{};
    std::optional<Instant> untried_since{};
    bool late = false;  // a start has waited for a disk
  };
  // No value and no refusal: keep waiting.
  using Verdict = std::expected<StorageProof, std::optional<StorageRefusal>>;

  bool advance(Instant now, PoolIndex pool, const WaitingStart& start);
  // Null until there is a look that is recent enough for this start.
  const StorageSighting::Look* recent_look(Instant now, PoolIndex pool, const WaitingStart& start);
  Verdict judge(Instant now, PoolIndex pool, const WaitingStart& start, const StorageSighting::Look& look);
  [[nodiscard]] std::vector<StorageName> names_to_check(PoolIndex pool, std::size_t resource,
                                                        const StorageMap& seen) const;
  void record_new_storage(PoolIndex pool, const std::vector<StorageName>& names, const StorageMap& seen);
  [[nodiscard]] std::optional<StorageRefusal> partner_objection(PoolIndex pool, const std::vector<StorageName>& names,
                                                                const StorageMap& seen) const;
  [[nodiscard]] bool partner_may_use_unseen(PoolIndex pool) const;
  // Sets a wakeup, and returns true, unless `end` has passed.
  bool waits_until(Instant now, PoolIndex pool, Instant end);

  const EngineState& view_;
  StorageRecords& records_;
  StorageKeeper& keeper_;
  PoolDriver& driver_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
