// Recovers from a stop that failed. The stop is retried. If it fails again, a planned move is rolled back, and any
// other stop escalates: this node hands over its other pools, and is then fenced by the partner or reset by its
// watchdog.
#pragma once

#include <optional>

#include "agent/core/fencing/reset_limit.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/evacuation.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class StopRecovery {
 public:
  StopRecovery(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const InhibitionSet& inhibitions,
               const PoisonState& poison, Evacuation& evacuation, const PartnerTracker& partner, const Pools& pools,
               LeaseBasis& basis, const Placement& placement, PoolDriver& driver, ResetLimit& resets);

  // Begins, completes or cancels the evacuation. Called before and after the pools are reconciled.
  void escalate(Instant now);
  // Returns true if the pool's state changed.
  bool follow(Instant now, PoolIndex pool);
  // A shutdown waits for the first retry.
  [[nodiscard]] bool delays_exit() const;
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Step {
    PoolEvent event = PoolEvent::retry_stop;
    Instant at;
  };

  [[nodiscard]] bool enabled(PoolIndex pool) const;
  [[nodiscard]] bool planned(PoolIndex pool) const;
  [[nodiscard]] std::optional<Step> next_step(PoolIndex pool) const;
  [[nodiscard]] bool exhausted(PoolIndex pool) const;
  [[nodiscard]] bool reset_would_help(PoolIndex pool) const;
  [[nodiscard]] std::vector<PoolIndex> abandoned() const;
  [[nodiscard]] bool needs_reset(PoolIndex pool) const;
  [[nodiscard]] bool partner_fences(PoolIndex pool) const;
  [[nodiscard]] bool resets_itself(PoolIndex pool) const;
  [[nodiscard]] bool partner_takes_everything() const;
  [[nodiscard]] bool handed_over(PoolIndex pool) const;
  void complete(Instant now);

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  const InhibitionSet& inhibitions_;
  const PoisonState& poison_;
  Evacuation& evacuation_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  LeaseBasis& basis_;
  const Placement& placement_;
  PoolDriver& driver_;
  ResetLimit& resets_;
  std::uint64_t decision_ = 0;
};

}  // namespace hapair::agent
