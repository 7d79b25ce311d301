// After every event, moves each pool on until no more transitions follow from the current facts.
#pragma once

#include <bitset>
#include <optional>
#include <span>

#include "agent/core/flow/claim_driver.h"
#include "agent/core/flow/lease_driver.h"
#include "agent/core/flow/partner_follower.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/stop_recovery.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class Reconciler {
 public:
  Reconciler(const EngineState& view, Outbox& out, LeaseSource& leases, Placement& placement, PlannedMoves& moves,
             std::span<PoolWait> waits, PoolDriver& driver, PartnerFollower& follower, StopRecovery& stops)
      : view_(view),
        out_(out),
        leases_(leases),
        placement_(placement),
        moves_(moves),
        waits_(waits),
        driver_(driver),
        follower_(follower),
        stops_(stops) {}

  void reconcile(Instant now);
  // Called after fencing has been settled.
  void poll_leases(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

 private:
  void clear_blameless_failure(PoolIndex pool);
  // Each returns true if the pool's state changed.
  bool advance(Instant now, PoolIndex pool);
  bool follow_lease(Instant now, PoolIndex pool);
  bool follow_stop(Instant now, PoolIndex pool);
  bool follow_shutdown(Instant now, PoolIndex pool);
  bool follow_timeout(Instant now, PoolIndex pool);
  bool follow_retry(Instant now, PoolIndex pool);
  [[nodiscard]] bool claim_holds(PoolIndex pool) const;

  const EngineState& view_;
  Outbox& out_;
  LeaseSource& leases_;
  Placement& placement_;
  PlannedMoves& moves_;
  std::span<PoolWait> waits_;
  PoolDriver& driver_;
  ClaimDriver claims_{view_, out_, waits_, driver_};
  LeaseDriver node_lease_{view_, out_, driver_};
  PartnerFollower& follower_;
  StopRecovery& stops_;
  std::bitset<ccm::kMaxPools> impaired_;  // the last start or stop lacked something that is watched separately
};

}  // namespace hapair::agent
