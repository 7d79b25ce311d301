// Claims the pools of a failed partner, withdraws claims whose reason has gone, and completes those that a reboot or an
// expired lease proves.
#pragma once

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/flow/fence_rules.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class ClaimDriver {
 public:
  ClaimDriver(Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store, const PartnerTracker& partner,
              const PartnerOwnership& ownership, Pools& pools, const LeaseBasis& basis, const LeaseSource& source,
              const FenceCoordinator& fence, const Placement& placement, PoolDriver& driver, const FenceRules& rules);

  // Each returns true if the pool's state changed.
  bool follow_reboot(Instant now, PoolIndex pool);
  bool claim_if_down(Instant now, PoolIndex pool);
  bool claim_if_stuck(Instant now, PoolIndex pool);
  bool review_claim(Instant now, PoolIndex pool);
  [[nodiscard]] bool waits_for_proof(PoolIndex pool) const { return rules_.waits_for_proof(pool); }
  void add_wakeups(Wakeup& wakeup, PoolIndex pool) const;

 private:
  void refuse_unprovable(Instant now, PoolIndex pool);
  // A partner that is down is taken over from this state without an operator.
  [[nodiscard]] bool takes_over(PoolIndex pool) const;

  Outbox& out_;
  const Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  const PartnerOwnership& ownership_;
  Pools& pools_;
  const LeaseBasis& basis_;
  const LeaseSource& source_;
  const FenceCoordinator& fence_;
  const Placement& placement_;
  PoolDriver& driver_;
  const FenceRules& rules_;
};

}  // namespace hapair::agent
