// Fences the partner for the claims that need it: starts rounds and power queries, checks their answers against the
// heartbeats, and turns a confirmation into permits.
#pragma once

#include <vector>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_history.h"
#include "agent/core/fencing/fence_limit.h"
#include "agent/core/fencing/power_poll.h"
#include "agent/core/flow/fence_rules.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/partner/disk_contact.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class FenceDriver {
 public:
  FenceDriver(const EngineConfig& config, Outbox& out, PartnerTracker& partner, const DiskContact& contact,
              const PartnerOwnership& ownership, Pools& pools, const PartnerLeases& partner_leases,
              FenceCoordinator& fence, PowerPoll& power, FenceLimit& limit, FenceHistory& history,
              const Placement& placement, PoolDriver& driver, const FenceRules& rules);

  void on_verdict(Instant now);
  void on_result(Instant now, const FenceReport& report);
  void on_power_state(Instant now, const PowerQueried& answer);
  void on_device_back(Instant now);
  void on_tick(Instant now);
  // Called before and after the pools are reconciled.
  void resume(Instant now);
  void settle(Instant now);
  void add_wakeups(Wakeup& wakeup, Instant last_step) const;

 private:
  void start_if_due(Instant now);
  void start_round(Instant now, PoolIndex due);
  void refuse_at_limit(Instant now, PoolIndex pool);
  [[nodiscard]] bool contradicted(Instant now, const FenceReport& report) const;
  void end_round(Instant now, const FenceReport& report);
  void give_up(Instant now, PoolIndex pool);
  void conclude(Instant now, const FenceReport& report, const std::vector<PoolIndex>& claims);
  [[nodiscard]] bool wants_power_state(Instant now) const;

  const EngineConfig& config_;
  Outbox& out_;
  PartnerTracker& partner_;
  const DiskContact& contact_;
  const PartnerOwnership& ownership_;
  Pools& pools_;
  const PartnerLeases& partner_leases_;
  FenceCoordinator& fence_;
  PowerPoll& power_;
  FenceLimit& limit_;
  FenceHistory& history_;
  const Placement& placement_;
  PoolDriver& driver_;
  const FenceRules& rules_;
};

}  // namespace hapair::agent
