// Explains why the node needs attention, and what an operator can do.
#pragma once

#include <string>
#include <string_view>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_history.h"
#include "agent/core/flow/fence_rules.h"
#include "agent/core/flow/poison_handler.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "agent/core/status/node_status.h"
#include "agent/core/status/trouble_advisor.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Advisor {
 public:
  Advisor(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const InhibitionSet& inhibitions,
          const PoisonState& poison, const PartnerTracker& partner, const Pools& pools,
          const PartnerLeases& partner_leases, const LeaseSource& source, const FenceCoordinator& fence,
          const FenceHistory& history, const Placement& placement, const PoolDriver& driver, const FenceRules& rules,
          const PoisonHandler& poisoning, const NodeStatus& status, const TroubleAdvisor& troubles);

  [[nodiscard]] NodeReason node_reason() const;
  // Logs once that the node serves nothing because it cannot reach its partner.
  void log_isolation(Instant now);

 private:
  [[nodiscard]] NodeReason promotion_reason() const;
  [[nodiscard]] NodeReason takeover_reason() const;
  [[nodiscard]] NodeReason restraint_reason(PoolIndex pool) const;
  [[nodiscard]] NodeReason uncommitted_claim_reason(PoolIndex pool) const;
  [[nodiscard]] NodeReason contact_reason() const;
  [[nodiscard]] NodeReason unserved_reason(PoolIndex pool) const;
  [[nodiscard]] std::string way_without_a_fence() const;
  [[nodiscard]] std::string_view name_of(PoolIndex pool) const { return config_.pools[pool].name.view(); }

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  const InhibitionSet& inhibitions_;
  const PoisonState& poison_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const PartnerLeases& partner_leases_;
  const LeaseSource& source_;
  const FenceCoordinator& fence_;
  const FenceHistory& history_;
  const Placement& placement_;
  const PoolDriver& driver_;
  const FenceRules& rules_;
  const PoisonHandler& poisoning_;
  const NodeStatus& status_;
  const TroubleAdvisor& troubles_;
  bool isolation_logged_ = false;
};

}  // namespace hapair::agent
