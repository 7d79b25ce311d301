// Sums up the node and its pools, for the partner and for `hapair status`.
#pragma once

#include <string>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_manager.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/node/evacuation.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/client_network.h"
#include "agent/core/placement/placement.h"
#include "agent/core/placement/planned_moves.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class NodeStatus {
 public:
  NodeStatus(const EngineConfig& config, const Lifecycle& lifecycle, const OwnershipStore& store,
             const InhibitionSet& inhibitions, const PartnerTracker& partner, const PartnerOwnership& ownership,
             const Pools& pools, const LeaseBasis& basis, const PartnerLeases& partner_leases,
             const LeaseSource& source, const LeaseManager& leases, const FenceCoordinator& fence,
             const Placement& placement, const PlannedMoves& moves, const Evacuation& evacuation,
             const ClientNetwork& network);

  [[nodiscard]] NodeState state() const;
  // `unknown` if the pools' states do not call for a phase.
  [[nodiscard]] ccm::BootPhase phase() const;
  [[nodiscard]] PublishedView published(Instant now) const;
  [[nodiscard]] PoolReport pool_report(PoolIndex index) const;
  // As PoolReport::directive_stored.
  [[nodiscard]] bool standby_stored() const;
  // What is being moved or fenced; empty if nothing is.
  [[nodiscard]] std::string under_way() const;

 private:
  void withhold_consent(PoolIndex pool, PublishedPool& entry) const;
  [[nodiscard]] bool may_run_on_partner(PoolIndex pool) const;
  [[nodiscard]] std::string reason_of(PoolIndex index) const;

  const EngineConfig& config_;
  const Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  const PartnerOwnership& ownership_;
  const Pools& pools_;
  const LeaseBasis& basis_;
  const PartnerLeases& partner_leases_;
  const LeaseSource& source_;
  const LeaseManager& leases_;
  const FenceCoordinator& fence_;
  const Placement& placement_;
  const PlannedMoves& moves_;
  const Evacuation& evacuation_;
  const ClientNetwork& network_;
};

}  // namespace hapair::agent
