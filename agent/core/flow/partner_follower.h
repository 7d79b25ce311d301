// Turns the partner's published status into pool events: offers, requests, answers, and a newer ownership.
#pragma once

#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class PartnerFollower {
 public:
  PartnerFollower(const EngineState& view, Outbox& out, OwnershipStore& store, PartnerOwnership& ownership,
                  PlannedMoves& moves, PoolDriver& driver)
      : view_(view), out_(out), store_(store), ownership_(ownership), moves_(moves), driver_(driver) {}

  // Returns true if the pool's state changed.
  bool follow(Instant now, PoolIndex pool, PoolWait& wait);

 private:
  void note_agreed_usage(PoolIndex pool);
  void log_failed_stop(Instant now, PoolIndex pool);
  bool yield_to_newer_owner(Instant now, PoolIndex pool, PoolWait& wait);
  void raise_epoch(PoolIndex pool);
  void raise_offer(PoolIndex pool);
  bool negotiate(Instant now, PoolIndex pool);

  const EngineState& view_;
  Outbox& out_;
  OwnershipStore& store_;
  PartnerOwnership& ownership_;
  PlannedMoves& moves_;
  PoolDriver& driver_;
  std::vector<bool> failure_logged_ = std::vector<bool>(view_.pools.size());
};

}  // namespace hapair::agent
