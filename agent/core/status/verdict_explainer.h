// Explains what the partner's state means for this node's next action.
#pragma once

#include <string>

#include "agent/core/flow/fence_rules.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"

namespace hapair::agent {

class VerdictExplainer {
 public:
  VerdictExplainer(const EngineConfig& config, const InhibitionSet& inhibitions, const PartnerTracker& partner,
                   const PartnerOwnership& ownership, const Pools& pools, const LeaseSource& source,
                   const Placement& placement, const FenceRules& rules);

  [[nodiscard]] std::string implication() const;

 private:
  [[nodiscard]] std::string inhibition_text() const;

  const EngineConfig& config_;
  const InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  const PartnerOwnership& ownership_;
  const Pools& pools_;
  const LeaseSource& source_;
  const Placement& placement_;
  const FenceRules& rules_;
};

}  // namespace hapair::agent
