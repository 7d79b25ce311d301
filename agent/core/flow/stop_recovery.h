// Recovers from a stop that failed. The stop is retried. If it fails again, a planned move is rolled back, and any
// other stop escalates: this node hands over its other pools, and is then fenced by the partner or reset.
#pragma once

#include <optional>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class StopRecovery {
 public:
  StopRecovery(const EngineState& view, Outbox& out, Evacuation& evacuation, LeaseBasis& basis, ResetLimit& resets,
               PoolDriver& driver)
      : view_(view), out_(out), evacuation_(evacuation), basis_(basis), resets_(resets), driver_(driver) {}

  // Begins, completes or cancels the evacuation. Called before and after the pools are reconciled.
  void escalate(Instant now);
  // Returns true if the pool's state changed.
  bool follow(Instant now, PoolIndex pool);
  // True while a shutdown must wait for the first retry of a failed stop.
  [[nodiscard]] bool delays_exit() const;
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Step {
    PoolEvent event = PoolEvent::retry_stop;
    Instant at;
  };

  [[nodiscard]] bool enabled(PoolIndex pool) const;
  [[nodiscard]] bool planned(PoolIndex pool) const;
  [[nodiscard]] std::optional<Step> next_step(PoolIndex pool) const;
  [[nodiscard]] bool exhausted(PoolIndex pool) const;
  [[nodiscard]] bool reset_would_help(PoolIndex pool) const;
  [[nodiscard]] std::vector<PoolIndex> abandoned() const;
  [[nodiscard]] bool needs_reset(PoolIndex pool) const;
  [[nodiscard]] bool partner_fences(PoolIndex pool) const;
  [[nodiscard]] bool resets_itself(PoolIndex pool) const;
  [[nodiscard]] bool stranded() const;
  [[nodiscard]] bool partner_takes_everything() const;
  [[nodiscard]] bool handed_over(PoolIndex pool) const;
  void complete(Instant now);

  const EngineState& view_;
  Outbox& out_;
  Evacuation& evacuation_;
  LeaseBasis& basis_;
  ResetLimit& resets_;
  PoolDriver& driver_;
  std::uint64_t decision_ = 0;
  std::optional<Instant> reset_at_;  // in place of a tested watchdog, if the partner's fence does not come
};

}  // namespace hapair::agent
