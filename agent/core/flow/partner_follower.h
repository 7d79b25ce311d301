// Turns the partner's published status into pool events: offers, requests, answers, and a newer ownership.
#pragma once

#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PartnerFollower {
 public:
  PartnerFollower(Outbox& out, OwnershipStore& store, const InhibitionSet& inhibitions, const PoisonState& poison,
                  const PartnerTracker& partner, PartnerOwnership& ownership, const Pools& pools, LeaseManager& leases,
                  const Placement& placement, PlannedMoves& moves, PoolDriver& driver);

  // Returns true if the pool's state changed.
  bool follow(Instant now, PoolIndex pool);
  void add_wakeups(Wakeup& wakeup, PoolIndex pool) const;

 private:
  void note_agreed_usage(PoolIndex pool);
  void log_failed_stop(Instant now, PoolIndex pool);
  bool yield_to_newer_owner(Instant now, PoolIndex pool);
  void raise_epoch(Instant now, PoolIndex pool);
  bool negotiate(Instant now, PoolIndex pool);

  Outbox& out_;
  OwnershipStore& store_;
  const InhibitionSet& inhibitions_;
  const PoisonState& poison_;
  const PartnerTracker& partner_;
  PartnerOwnership& ownership_;
  const Pools& pools_;
  LeaseManager& leases_;
  const Placement& placement_;
  PlannedMoves& moves_;
  PoolDriver& driver_;
  std::vector<bool> failure_logged_ = std::vector<bool>(pools_.size());
};

}  // namespace hapair::agent
