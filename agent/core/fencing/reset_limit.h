// Limits how often this node has itself fenced or reset for a pool that it cannot stop. Without a limit, a cause that
// both nodes share would reset them in turn forever.
//
// One reset is always allowed. Another one needs evidence that a reset helps: a node has served the pool since. The
// count is in the ownership record, and expires when the pool has been served for its failure timeout.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"

namespace hapair::agent {

class ResetLimit {
 public:
  ResetLimit(const EngineConfig& config, OwnershipStore& store, const PartnerTracker& partner, const Pools& pools);

  // Records that a reset is wanted for exactly these pools, and returns true once the request is on disk. The reset is
  // counted at the next boot.
  bool request(const std::vector<PoolIndex>& stuck);
  void clear(PoolIndex pool);
  // Called after every step.
  void update(Instant now);
  [[nodiscard]] bool allows(PoolIndex pool) const { return store_.wanted(pool).resets.allows_another(); }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  [[nodiscard]] std::optional<Instant> expires_at(PoolIndex pool) const;

  const EngineConfig& config_;
  OwnershipStore& store_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  std::vector<std::optional<Instant>> served_since_{pools_.size()};
};

}  // namespace hapair::agent
