// Probes the resources of pools that this node does not serve, one at a time. That finds what was started by hand, and
// notices when an unusable resource has been repaired.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class StandbyProbe {
 public:
  StandbyProbe(const EngineConfig& config, const InhibitionSet& inhibitions, Pools& pools);

  // Called after each event.
  void run(Instant now);
  // Starts a new round without waiting for the interval.
  void hurry(PoolIndex pool) { rounds_[pool] = {.ended_at = {}, .hurried = true}; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Round {
    Instant ended_at;
    std::size_t next = 0;  // the resource; above zero while a round is under way
    bool hurried = false;
  };

  [[nodiscard]] bool applies(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> due_at(PoolIndex pool) const;

  const EngineConfig& config_;
  const InhibitionSet& inhibitions_;
  Pools& pools_;
  std::vector<Round> rounds_ = std::vector<Round>(pools_.size());
};

}  // namespace hapair::agent
