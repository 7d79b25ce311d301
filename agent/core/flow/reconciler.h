// After every event, moves each pool on until no more transitions follow from the current facts.
#pragma once

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/flow/claim_driver.h"
#include "agent/core/flow/partner_follower.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/stop_recovery.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Reconciler {
 public:
  Reconciler(Outbox& out, const Lifecycle& lifecycle, const InhibitionSet& inhibitions, const PartnerTracker& partner,
             PartnerOwnership& ownership, Pools& pools, LeaseManager& leases, const FenceCoordinator& fence,
             Placement& placement, PlannedMoves& moves, PoolDriver& driver, ClaimDriver& claims,
             PartnerFollower& follower, StopRecovery& stops);

  void reconcile(Instant now);
  // Called after fencing has been settled.
  void poll_leases(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

 private:
  // Each returns true if the pool's state changed.
  bool advance(Instant now, PoolIndex pool);
  bool follow_lease(Instant now, PoolIndex pool);
  bool follow_stop(Instant now, PoolIndex pool);
  bool follow_shutdown(Instant now, PoolIndex pool);
  bool follow_timeout(Instant now, PoolIndex pool);
  bool follow_retry(Instant now, PoolIndex pool);
  [[nodiscard]] bool claim_holds(PoolIndex pool) const;

  Outbox& out_;
  const Lifecycle& lifecycle_;
  const InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  PartnerOwnership& ownership_;
  Pools& pools_;
  LeaseManager& leases_;
  const FenceCoordinator& fence_;
  Placement& placement_;
  PlannedMoves& moves_;
  PoolDriver& driver_;
  ClaimDriver& claims_;
  PartnerFollower& follower_;
  StopRecovery& stops_;
};

}  // namespace hapair::agent
