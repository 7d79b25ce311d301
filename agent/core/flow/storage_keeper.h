// Looks at each pool's storage, between the starts too. On the node that serves the pool, that keeps its record
// current. On the other, it shows early whether a start would be refused.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class StorageKeeper {
 public:
  StorageKeeper(EngineState& state, PoolDriver& driver)
      : view_(state), out_(state.out), records_(state.storage_records), sightings_(state.sightings), driver_(driver) {}

  // Replaces any look that is under way.
  void look(Instant now, PoolIndex pool, bool for_start, Duration timeout);
  void on_identified(Instant now, const StorageIdentified& result);
  void on_partner_records(const StorageRecordSet& records);
  // A monitor's answer has changed, perhaps because a mirror has lost a disk.
  void on_action_done(const ActionDone& done);
  // A disk fence may follow, which must not reserve a wrong disk.
  void on_partner_silent();
  // Records what the next look finds, and logs the outcome under `decision`.
  void accept(Instant now, PoolIndex pool, std::uint64_t decision);
  void run(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

  // A new name stands for new storage only if both nodes have it, or if the node that serves the pool gets it.
  [[nodiscard]] std::optional<StorageRefusal> disputed_name(PoolIndex pool, const StorageMap& seen) const;
  // The pools whose start would be refused, and kUnchecked while that is unknown for one.
  [[nodiscard]] NodeFaults faults() const;

 private:
  struct Entry {
    std::optional<std::uint64_t> compared{};  // the basis() of the last comparison
    std::uint32_t compared_record = 0;
    StorageMap refused{};  // what each name led to when it was last found to be wrong
    bool hurried = false;
    std::optional<std::uint64_t> accepting{};
  };

  void learn(PoolIndex pool, const StorageMap& seen);
  [[nodiscard]] StorageMap accepted(PoolIndex pool, StorageMap seen) const;
  void compare(Instant now, PoolIndex pool, const StorageMap& seen);
  [[nodiscard]] std::string accept_problem(PoolIndex pool, const StorageSighting::Look& look) const;
  [[nodiscard]] bool names_agreed(PoolIndex pool) const;
  [[nodiscard]] std::uint64_t basis(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> look_at(PoolIndex pool) const;
  [[nodiscard]] bool unchecked(PoolIndex pool) const;

  const EngineState& view_;
  Outbox& out_;
  StorageRecords& records_;
  std::vector<StorageSighting>& sightings_;
  PoolDriver& driver_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
