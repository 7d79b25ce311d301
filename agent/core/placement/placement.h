// Who decides where a pool runs: the pair itself, or Pacemaker.
#pragma once

#include <optional>

#include "agent/core/fencing/pool_wait.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Placement {
 public:
  Placement() = default;
  Placement(const Placement&) = delete;
  Placement& operator=(const Placement&) = delete;
  virtual ~Placement() = default;

  // This node starts takeovers and fences the partner itself.
  [[nodiscard]] virtual bool decides_takeovers() const = 0;
  [[nodiscard]] virtual bool supports(OperatorCommand::Kind command) const = 0;
  // Whether the pool acts on this event from the partner's status.
  [[nodiscard]] virtual bool heeds(PoolIndex pool, PoolEvent event) const = 0;
  // Whether the reason for the pool's claim still holds.
  [[nodiscard]] virtual bool claim_holds(Instant now, PoolIndex pool) const = 0;
  // How long a released pool is offered before it is taken back.
  [[nodiscard]] virtual std::optional<Duration> offer_timeout() const = 0;

  // The remaining functions apply only under Pacemaker.
  [[nodiscard]] virtual ClusterOrder order(PoolIndex) const { return ClusterOrder::none; }
  // Another pool in which the partner may hold a disk or address of this pool. A promotion is then no proof.
  [[nodiscard]] virtual std::optional<PoolIndex> overlapping_pool(PoolIndex) const { return std::nullopt; }
  [[nodiscard]] virtual bool wants_power_state() const { return false; }
  // The order is dropped at `timeout_at` unless the pool has been acquired.
  virtual void promote(PoolIndex, std::optional<Instant> /*timeout_at*/) {}
  virtual void demote(PoolIndex) {}
  // The next step toward the cluster's order.
  virtual std::optional<Trigger> follow_order(Instant, PoolIndex, PoolWait&) { return std::nullopt; }
  virtual void on_transition(PoolIndex, const Transition&) {}
  // Called at the end of a step.
  virtual void notify_cluster(Instant) {}
  virtual void add_wakeups(Wakeup&) const {}
};

}  // namespace hapair::agent
