// Notices a partner whose shutdown does not end while it still has a pool.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/wakeup.h"

namespace hapair::agent {

class ShutdownWatch {
 public:
  explicit ShutdownWatch(const EngineConfig& config) : config_(config), entries_(config.pools.size()) {}

  // Called at every step. `view` is null unless the partner is leaving. `last_phase`: it is past stopping its storage.
  // Returns the pools that have just become overdue.
  std::vector<PoolIndex> update(Instant now, const PartnerView* view, bool last_phase);

  // The partner must be fenced before the pool can be served again.
  [[nodiscard]] bool overdue(PoolIndex pool) const { return entries_[pool].overdue; }
  [[nodiscard]] std::optional<Instant> deadline(PoolIndex pool) const { return entries_[pool].deadline; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Entry {
    std::optional<Instant> deadline;
    bool overdue = false;
  };

  const EngineConfig& config_;
  std::vector<Entry> entries_;
};

}  // namespace hapair::agent
