// Begins a shutdown, and decides when hapaird may exit. The reconciler hands the pools over meanwhile.
#pragma once

#include "agent/core/flow/poison_handler.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/flow/stop_recovery.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class Shutdown {
 public:
  Shutdown(const EngineState& view, Outbox& out, Lifecycle& lifecycle, PoolDriver& driver,
           const PoisonHandler& poisoning, const StopRecovery& stops)
      : view_(view), out_(out), lifecycle_(lifecycle), driver_(driver), poisoning_(poisoning), stops_(stops) {}

  void begin(Instant now, const ShutdownAsked& asked);
  [[nodiscard]] bool may_exit() const;

 private:
  [[nodiscard]] bool partner_promotes(PoolIndex pool) const;

  const EngineState& view_;
  Outbox& out_;
  Lifecycle& lifecycle_;
  PoolDriver& driver_;
  const PoisonHandler& poisoning_;
  const StopRecovery& stops_;
};

}  // namespace hapair::agent
