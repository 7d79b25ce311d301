// Probes the resources of pools that this node does not serve, one at a time. That finds what was started by hand, and
// notices when an unusable resource has been repaired.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class StandbyProbe {
 public:
  StandbyProbe(const EngineState& view, PoolDriver& driver) : view_(view), driver_(driver) {}

  // Called after each event.
  void run(Instant now);
  // Starts a new pass over the pool's resources without waiting for the interval.
  void hurry(PoolIndex pool) { rounds_[pool] = {.ended_at = {}, .hurried = true}; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Round {
    Instant ended_at;
    std::size_t next = 0;  // index of the next resource; above zero during a pass
    bool hurried = false;
  };

  [[nodiscard]] bool applies(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> due_at(PoolIndex pool) const;

  const EngineState& view_;
  PoolDriver& driver_;
  std::vector<Round> rounds_ = std::vector<Round>(view_.pools.size());
};

}  // namespace hapair::agent
