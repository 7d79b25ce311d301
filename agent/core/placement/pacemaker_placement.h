// Pacemaker places the pools. A promotion is pursued until the pool is served, and a pool that runs without one is
// stopped. A partner that responds is still asked for its consent.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/node/poison_state.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_ownership.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/cluster_notifier.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PacemakerPlacement final : public Placement {
 public:
  PacemakerPlacement(Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store, const PoisonState& poison,
                     const PartnerTracker& partner, const PartnerOwnership& ownership, const Pools& pools,
                     ClusterNotifier notifier);

  [[nodiscard]] bool decides_takeovers() const override { return false; }
  [[nodiscard]] bool supports(OperatorCommand::Kind command) const override;
  [[nodiscard]] bool heeds(PoolIndex pool, PoolEvent event) const override;
  [[nodiscard]] bool claim_holds(Instant /*now*/, PoolIndex pool) const override {
    return orders_[pool].promoted && !partner_.responds();
  }
  [[nodiscard]] std::optional<Duration> offer_timeout() const override { return std::nullopt; }

  [[nodiscard]] ClusterOrder order(PoolIndex pool) const override {
    return orders_[pool].promoted ? ClusterOrder::promoted : ClusterOrder::demoted;
  }
  [[nodiscard]] std::optional<PoolIndex> overlapping_pool(PoolIndex pool) const override;
  [[nodiscard]] bool wants_power_state() const override { return notifier_.wants_power_state(); }
  void promote(PoolIndex pool, std::optional<Instant> timeout_at) override {
    orders_[pool] = {.promoted = true, .timeout_at = timeout_at};
  }
  void demote(PoolIndex pool) override { orders_[pool] = {.demoted = true}; }
  std::optional<Trigger> follow_order(Instant now, PoolIndex pool, PoolWait& wait) override;
  void on_transition(PoolIndex pool, const Transition& row) override;
  void notify_cluster(Instant now) override { notifier_.update(now); }
  void add_wakeups(Wakeup& wakeup) const override;

 private:
  struct Order {
    bool promoted = false;  // cleared when the pool stops or the promotion times out
    bool demoted = false;   // demoted explicitly since this hapaird started
    std::optional<Instant> timeout_at{};
  };

  // A promotion proves that the partner, which cannot be asked, has stopped the pool.
  [[nodiscard]] bool order_is_proof(PoolIndex pool) const;
  [[nodiscard]] bool should_request(PoolIndex pool) const;
  [[nodiscard]] bool partner_was_idle(PoolIndex pool) const;
  [[nodiscard]] bool usage_differs(PoolIndex pool) const;

  Outbox& out_;
  const Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const PoisonState& poison_;
  const PartnerTracker& partner_;
  const PartnerOwnership& ownership_;
  const Pools& pools_;
  ClusterNotifier notifier_;
  std::vector<Order> orders_ = std::vector<Order>(pools_.size());
};

}  // namespace hapair::agent
