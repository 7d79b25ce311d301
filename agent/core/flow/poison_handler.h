// Obeys the partner's order to stop every pool; ccm/poison/taker.h has the safety argument. Claims are withdrawn and
// the record holds no pool, so a restarted hapaird also stops what it finds. The partner's earlier status is forgotten,
// and the daemon passes on none that was read before the order.
#pragma once

#include <cstdint>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/view/engine_state.h"
#include "ccm/wire/poison.h"

namespace hapair::agent {

class PoisonHandler {
 public:
  PoisonHandler(const EngineState& view, Outbox& out, OwnershipStore& store, PoisonState& poison,
                PartnerTracker& partner, FenceCoordinator& fence, PoolDriver& driver)
      : view_(view), out_(out), store_(store), poison_(poison), partner_(partner), fence_(fence), driver_(driver) {}

  void on_order(Instant now, const ccm::PoisonOrder& order);
  void on_withdrawn(Instant now, const ccm::PoisonOrder& order);
  // Call until the order is answered: a running action can lead to a state that must be stopped in turn.
  void obey(Instant now);

  // The order can still be obeyed, and has not been answered.
  [[nodiscard]] bool busy() const { return poison_.pending() && !failure_reported_; }

 private:
  void answer(Instant now);
  [[nodiscard]] bool given_up(PoolIndex pool) const;

  const EngineState& view_;
  Outbox& out_;
  OwnershipStore& store_;
  PoisonState& poison_;
  PartnerTracker& partner_;
  FenceCoordinator& fence_;
  PoolDriver& driver_;
  std::uint64_t decision_ = 0;
  bool failure_reported_ = false;
};

}  // namespace hapair::agent
