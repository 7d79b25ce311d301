// Remembers the last fence result, and detects a partner that kept running after a confirmed fence.
#pragma once

#include <optional>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class FenceHistory {
 public:
  FenceHistory(const EngineConfig& config, Outbox& out, InhibitionSet& inhibitions, const PartnerTracker& partner,
               const Pools& pools);

  // Call before the partner is marked as proven down.
  void record(Instant now, const FenceReport& report);
  // Call on a new verdict, before that verdict clears the partner's proven-down state.
  void check_proof(Instant now);

  [[nodiscard]] const std::optional<FenceReport>& last() const { return last_; }

 private:
  const EngineConfig& config_;
  Outbox& out_;
  InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  std::optional<FenceReport> last_;
  FenceReport proof_;
  Instant proven_at_;
  BootId proven_boot_;
  Instant first_proven_at_;
};

}  // namespace hapair::agent
