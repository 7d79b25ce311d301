// The other side of WriteHolds: marks this node's copy as outdated, so that the pool's owner can write alone.
#pragma once

#include <string>
#include <vector>
#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class CopyOutdater {
 public:
  CopyOutdater(const PairState& view, Outbox& out, const FenceCoordinator& fence)
      : view_(view), out_(out), fence_(fence) {}

  // Called at every step.
  void run(Instant now);
  void on_done(Instant now, const CopyOutdated& done);

  // The copy was outdated after the partner made its current request.
  [[nodiscard]] bool answered(PoolIndex pool) const { return entries_[pool].answered; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  struct Entry {
    bool in_flight = false;
    bool for_request = false;  // the request has stood since the action began
    bool answered = false;
    Instant not_before;
    std::string problem;
  };

  [[nodiscard]] bool requested(PoolIndex pool) const;
  [[nodiscard]] bool wanted(PoolIndex pool) const;

  const PairState& view_;
  Outbox& out_;
  const FenceCoordinator& fence_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
