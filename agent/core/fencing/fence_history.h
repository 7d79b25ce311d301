// Remembers the last fence result, and notices when a partner that was confirmed down never was.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/partner/partner_tracker.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class FenceHistory {
 public:
  FenceHistory(const EngineConfig& config, Outbox& out, InhibitionSet& inhibitions, const PartnerTracker& partner);

  // Before the partner is marked as proven down.
  void record(Instant now, const FenceReport& report);
  // The pool is started on that proof.
  void note_takeover(PoolIndex pool) { taken_.push_back(pool); }
  // When a new verdict arrives, before it ends the proof.
  void check_proof(Instant now);

  [[nodiscard]] const std::optional<FenceReport>& last() const { return last_; }

 private:
  const EngineConfig& config_;
  Outbox& out_;
  InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  std::optional<FenceReport> last_;
  FenceReport proof_;
  Instant proven_at_;
  BootId proven_boot_;
  std::vector<PoolIndex> taken_;
};

}  // namespace hapair::agent
