// Fences the partner for the claims and held writes that need it: starts rounds and power queries, checks their answers
// against the heartbeats, and stores a confirmation as the proof.
#pragma once

#include <span>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class FenceDriver {
 public:
  FenceDriver(const EngineState& view, Outbox& out, PartnerTracker& partner, FenceCoordinator& fence, PowerPoll& power,
              FenceLimit& limit, FenceHistory& history, NodeLease& lease, std::span<PoolWait> waits, PoolDriver& driver)
      : view_(view),
        out_(out),
        partner_(partner),
        fence_(fence),
        power_(power),
        limit_(limit),
        history_(history),
        lease_(lease),
        waits_(waits),
        driver_(driver) {}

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
  [[nodiscard]] bool disk_may_lag() const;
  void end_round(Instant now, const FenceReport& report);
  void give_up(Instant now, PoolIndex pool);
  void conclude(Instant now, const FenceReport& report, Instant began);
  [[nodiscard]] PowerOn power_on() const;

  const EngineState& view_;
  Outbox& out_;
  PartnerTracker& partner_;
  FenceCoordinator& fence_;
  PowerPoll& power_;
  FenceLimit& limit_;
  FenceHistory& history_;
  NodeLease& lease_;
  std::span<PoolWait> waits_;
  PoolDriver& driver_;
  bool only_disks_ = false;  // of the last round
};

}  // namespace hapair::agent
