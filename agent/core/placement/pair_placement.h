// The pair places its pools itself.
#pragma once

#include <optional>

#include "agent/core/lease/lease_source.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/partner/copies.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PairPlacement final : public Placement {
 public:
  PairPlacement(const EngineConfig& config, const InhibitionSet& inhibitions, const PartnerTracker& partner,
                const Pools& pools, const Copies& copies, const LeaseSource& source);

  [[nodiscard]] bool decides_takeovers() const override { return true; }
  [[nodiscard]] bool supports(OperatorCommand::Kind command) const override {
    return command != OperatorCommand::Kind::promote && command != OperatorCommand::Kind::demote;
  }
  [[nodiscard]] bool heeds(PoolIndex /*pool*/, PoolEvent /*event*/) const override { return true; }
  [[nodiscard]] bool claim_holds(Instant now, PoolIndex pool) const override;
  [[nodiscard]] std::optional<Duration> offer_timeout() const override { return config_.policy.giveback_bound; }

 private:
  const EngineConfig& config_;
  const InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const Copies& copies_;
  const LeaseSource& source_;
};

}  // namespace hapair::agent
