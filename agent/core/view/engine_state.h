// Adds leases, fencing and placement to the state of the pair. `const EngineState&` is the read-only view that reports,
// commands and the classes in flow/ share. Whoever changes a part gets a separate reference to it.
#pragma once

#include <array>
#include <memory>
#include <string>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_history.h"
#include "agent/core/fencing/fence_limit.h"
#include "agent/core/fencing/pool_wait.h"
#include "agent/core/fencing/power_poll.h"
#include "agent/core/fencing/reset_limit.h"
#include "agent/core/lease/lease_agreement.h"
#include "agent/core/lease/node_slot.h"
#include "agent/core/pair/pair_state.h"
#include "agent/core/placement/client_network.h"
#include "agent/core/placement/placement.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/replication/copy_outdater.h"
#include "agent/core/replication/write_holds.h"
#include "agent/core/view/disk_signs.h"
#include "agent/core/view/fence_rules.h"

namespace hapair::agent {

class EngineState : public PairState {
 public:
  explicit EngineState(const EngineConfig& initial);

  LeaseSource& source() { return *source_; }
  Placement& placement() { return *placement_; }
  [[nodiscard]] const LeaseSource& source() const { return *source_; }
  [[nodiscard]] const Placement& placement() const { return *placement_; }

  [[nodiscard]] PoolFacts facts(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool holds(PoolIndex pool, Guard guard) const {
    return pools[pool].holds(guard, facts(lifecycle.last_step(), pool));
  }
  [[nodiscard]] bool may_take_automatically(PoolIndex pool) const { return holds(pool, Guard::automatic_may_take); }
  // The stored proof, if it is enough to start the pool; otherwise null.
  [[nodiscard]] const DownProof* proof_for(PoolIndex pool) const;
  // There is evidence that the partner's kernel does not have the pool in use.
  [[nodiscard]] bool partner_unmounted(PoolIndex pool) const;
  // Why a poison order cannot be obeyed; otherwise empty.
  [[nodiscard]] std::string poison_obstacle() const;

  LeaseBasis basis;
  PartnerLeases partner_leases{store, partner, basis};
  FenceCoordinator fence;
  PowerPoll power;
  FenceLimit limit{config, lifecycle, store};
  ResetLimit resets{config, store, partner, pools};
  FenceHistory history{config, out, inhibitions, partner, pools};
  NodeLease node_lease{*this, basis, store, partner, publisher};
  NodeSlot node_slot{*this, out, basis, node_lease, partner_leases};
  WitnessBallots witness{*this, partner_leases};
  WriteHolds write_holds{*this, out, publisher, witness};
  CopyOutdater outdater{*this, out, fence};

 private:
  std::unique_ptr<LeaseSource> source_;
  std::unique_ptr<Placement> placement_;

 public:
  LeaseAgreement agreement{*this, store, publisher, basis, node_lease, partner_leases, *source_};
  ClientNetwork network{config, out, partner};
  DiskSigns signs{config, out, partner, pools, network, fence};
  PlannedMoves moves{*this, out, fence, limit, network};
  FenceRules rules{*this};
  std::array<PoolWait, ccm::kMaxPools> waits{};
};

}  // namespace hapair::agent
