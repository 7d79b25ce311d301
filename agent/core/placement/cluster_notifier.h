// Reports a failed partner to the cluster, so that the cluster need not wait for its own timeout.
#pragma once

#include <optional>

#include "agent/core/fencing/power_poll.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "ccm/base/time.h"
#include "heartbeat/local_health.h"

namespace hapair::agent {

class ClusterNotifier {
 public:
  ClusterNotifier(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const heartbeat::Strain& strain,
                  const OwnershipStore& store, const PartnerTracker& partner, const PowerPoll& power);

  // Reports at most once for each verdict.
  void update(Instant now);

  [[nodiscard]] bool wants_power_state() const { return has_unreported_verdict() && reports_silence(); }
  [[nodiscard]] std::optional<Instant> report_at() const;

 private:
  [[nodiscard]] bool has_unreported_verdict() const;
  [[nodiscard]] bool reports_silence() const {
    return config_.policy.checks_membership || config_.policy.asks_for_fences;
  }

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  const heartbeat::Strain& strain_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  const PowerPoll& power_;
  Instant reported_;  // the start of the last verdict that was reported
};

}  // namespace hapair::agent
