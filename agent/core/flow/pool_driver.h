// Fires events at the pools. It gathers the facts for a transition, and passes the transition on to the classes that
// keep their own state for each pool.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_history.h"
#include "agent/core/fencing/power_poll.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/node/evacuation.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/partner/publisher.h"
#include "agent/core/placement/placement.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PoolDriver {
 public:
  PoolDriver(const Lifecycle& lifecycle, const InhibitionSet& inhibitions, const PoisonState& poison,
             const Evacuation& evacuation, const PartnerTracker& partner, PartnerOwnership& ownership,
             const Publisher& publisher, Pools& pools, const LeaseBasis& basis, LeaseSource& source,
             const LeaseManager& leases, const FenceCoordinator& fence, PowerPoll& power, const FenceHistory& history,
             Placement& placement, PlannedMoves& moves);

  // Returns true if a row of the table was taken.
  bool fire(Instant now, PoolIndex pool, std::optional<Trigger> trigger);
  // Under the pool's current decision.
  bool fire(Instant now, PoolIndex pool, std::optional<PoolEvent> event);
  void probe(Instant now, PoolIndex pool) { fire(now, pool, pools_[pool].probe(now)); }
  // After maintenance has begun or ended.
  void apply_maintenance(Instant now);
  void hurry_monitor(Instant now, const ResourceSuspect& suspect);
  // The partner may have taken the disks while this node was paused or cut off.
  void check_reservations(Instant now);

  [[nodiscard]] bool holds(PoolIndex pool, Guard guard) const;
  [[nodiscard]] bool may_take_automatically(PoolIndex pool) const { return holds(pool, Guard::automatic_may_take); }
  // How often each row of transitions() was taken.
  [[nodiscard]] const std::vector<std::uint64_t>& rows_taken() const { return rows_taken_; }

 private:
  std::optional<PoolEvent> enter(Instant now, PoolIndex pool);
  [[nodiscard]] PoolFacts facts(Instant now, PoolIndex pool) const;

  const Lifecycle& lifecycle_;
  const InhibitionSet& inhibitions_;
  const PoisonState& poison_;
  const Evacuation& evacuation_;
  const PartnerTracker& partner_;
  PartnerOwnership& ownership_;
  const Publisher& publisher_;
  Pools& pools_;
  const LeaseBasis& basis_;
  LeaseSource& source_;
  const LeaseManager& leases_;
  const FenceCoordinator& fence_;
  PowerPoll& power_;
  const FenceHistory& history_;
  Placement& placement_;
  PlannedMoves& moves_;
  std::vector<std::uint64_t> rows_taken_ = std::vector<std::uint64_t>(transitions().size());
};

}  // namespace hapair::agent
