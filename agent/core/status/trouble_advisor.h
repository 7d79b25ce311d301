// Explains the troubles of pools and of the state disk, and what happens next.
#pragma once

#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/evacuation.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "agent/core/status/node_status.h"

namespace hapair::agent {

class TroubleAdvisor {
 public:
  TroubleAdvisor(const EngineConfig& config, const OwnershipStore& store, const Evacuation& evacuation,
                 const PartnerTracker& partner, const Pools& pools, const Placement& placement,
                 const NodeStatus& status);

  // A pool that failed here, or a resource that runs here although it must not.
  [[nodiscard]] NodeReason failure() const;
  // Anything else that keeps a pool from being served or from moving here.
  [[nodiscard]] NodeReason warning() const;

 private:
  [[nodiscard]] NodeReason resource_trouble(PoolIndex pool) const;
  [[nodiscard]] std::string next_step(PoolIndex pool) const;

  const EngineConfig& config_;
  const OwnershipStore& store_;
  const Evacuation& evacuation_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const Placement& placement_;
  const NodeStatus& status_;
};

}  // namespace hapair::agent
