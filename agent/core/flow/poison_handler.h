// Obeys the partner's order to stop every pool; ccm/poison/taker.h has the safety argument. Claims are withdrawn and
// the record holds no pool, so a restarted hapaird also stops what it finds. The partner's earlier status is forgotten,
// and the daemon passes on none that was read before the order.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/model.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"
#include "ccm/wire/poison.h"

namespace hapair::agent {

class PoisonHandler {
 public:
  PoisonHandler(Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store, PoisonState& poison,
                PartnerTracker& partner, Pools& pools, FenceCoordinator& fence, PoolDriver& driver);

  void on_order(Instant now, const ccm::PoisonOrder& order);
  void on_withdrawn(Instant now, const ccm::PoisonOrder& order);
  // Repeated until the order is answered, because actions under way lead to states with more to undo.
  void obey(Instant now);

  // The order can still be obeyed, and has not been answered.
  [[nodiscard]] bool busy() const { return poison_.pending() && !failure_reported_; }
  // Why the order cannot be obeyed; otherwise empty.
  [[nodiscard]] std::string obstacle() const;

 private:
  void answer(Instant now);
  [[nodiscard]] bool given_up(PoolIndex pool) const;

  Outbox& out_;
  const Lifecycle& lifecycle_;
  OwnershipStore& store_;
  PoisonState& poison_;
  PartnerTracker& partner_;
  Pools& pools_;
  FenceCoordinator& fence_;
  PoolDriver& driver_;
  std::uint64_t decision_ = 0;
  bool failure_reported_ = false;
  std::vector<bool> stop_retried_ = std::vector<bool>(pools_.size());
};

}  // namespace hapair::agent
