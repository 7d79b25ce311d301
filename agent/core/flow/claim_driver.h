// Claims the pools of a failed partner, withdraws claims whose reason has gone, and completes those that the stored
// proof or an expired lease permits.
#pragma once

#include <span>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class ClaimDriver {
 public:
  ClaimDriver(const EngineState& view, Outbox& out, std::span<PoolWait> waits, PoolDriver& driver)
      : view_(view), out_(out), waits_(waits), driver_(driver) {}

  // Each returns true if the pool's state changed.
  bool resume_kept(Instant now, PoolIndex pool);
  bool follow_proof(Instant now, PoolIndex pool);
  bool claim_if_down(Instant now, PoolIndex pool);
  bool claim_if_stuck(Instant now, PoolIndex pool);
  bool review_claim(Instant now, PoolIndex pool);

 private:
  bool has_lease(Instant now, PoolIndex pool);
  void await_report(Instant now, PoolIndex pool);
  bool take(Instant now, PoolIndex pool, const DownProof& proof);
  void refuse_unprovable(Instant now, PoolIndex pool);
  [[nodiscard]] bool outbid(PoolIndex pool) const;
  // True if the pool's state here allows an automatic takeover from a partner that is down.
  [[nodiscard]] bool takes_over(PoolIndex pool) const;

  const EngineState& view_;
  Outbox& out_;
  std::span<PoolWait> waits_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
