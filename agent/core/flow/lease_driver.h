// Applies this node's lease to its pools, and logs what the lease means for each.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class LeaseDriver {
 public:
  LeaseDriver(const EngineState& view, Outbox& out, PoolDriver& driver) : view_(view), out_(out), driver_(driver) {}

  // Why the pool must stop now, if it must.
  [[nodiscard]] std::optional<msg::LeaseLost> loss(Instant now, PoolIndex pool) const;
  // Called after the pools are reconciled.
  void run(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

 private:
  enum class Logged : std::uint8_t { nothing, started, given_up, absent };

  void bar_addresses(Instant now, PoolIndex pool);
  void reset_if_stuck(Instant now, PoolIndex pool);
  void log_state(Instant now, PoolIndex pool);
  void log_exit(Instant now);
  [[nodiscard]] std::optional<Instant> absence_at(PoolIndex pool) const;
  [[nodiscard]] msg::LeaseProblem problem(Instant now) const;

  const EngineState& view_;
  Outbox& out_;
  PoolDriver& driver_;
  std::vector<Logged> logged_ = std::vector<Logged>(view_.pools.size());
  std::vector<std::optional<Instant>> reset_at_{view_.pools.size()};
  bool resets_ = false;
  bool exit_logged_ = false;
};

}  // namespace hapair::agent
