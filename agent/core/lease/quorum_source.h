// Leases on Corosync's quorum: a check with quorum renews the owner's lease, and a claimant waits while it has quorum
// without the partner. The safety argument is in agent/core/arbiter/quorum_lease.h.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/arbiter/quorum_lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class QuorumSource final : public LeaseSource {
 public:
  QuorumSource(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store,
               const PartnerTracker& partner, const Pools& pools, const LeaseBasis& basis,
               const PartnerLeases& partner_leases);

  void on_quorum_seen(Instant now, const QuorumSeen& event) override;
  void on_transition(Instant now, PoolIndex pool, const Transition& row) override;
  void update(Instant now, PoolIndex pool) override;
  void check_soon(Instant now) override { check_at_ = now; }
  void poll_node(Instant now) override;
  void add_wakeups(Wakeup& wakeup, PoolIndex pool) const override;

  [[nodiscard]] Duration takeover_wait() const override;
  [[nodiscard]] msg::LeaseProblem renewal_problem(Instant now) const override;
  [[nodiscard]] std::optional<msg::LeaseProblem> agreement_problem() const override;

  [[nodiscard]] std::optional<Instant> expiry_at(PoolIndex pool) const override;
  [[nodiscard]] std::optional<LeaseExpiry> expiry(Instant now, PoolIndex pool) const override;
  [[nodiscard]] bool partner_keeps_lease() const override { return !config_.policy.fences && partner_.responds(); }
  [[nodiscard]] bool partner_is_member() const override;
  [[nodiscard]] bool breaks_ties() const override;
  [[nodiscard]] bool withholds_fence(Instant now) const override;
  [[nodiscard]] std::optional<Instant> partner_may_fence_until() const override { return partner_may_fence_until_; }

 private:
  struct Entry {
    Instant checked_at;
    bool loss_logged = false;
    std::optional<QuorumWait> wait;
  };

  void continue_wait(Instant now, PoolIndex pool, const QuorumCheck& check);
  void log_loss(Instant now, PoolIndex pool);
  void log_blocked_wait(Instant now, PoolIndex pool);
  void log_standby(Instant now);
  [[nodiscard]] bool checked_within(Instant now, Duration age) const { return newest_ && now - newest_->began < age; }
  [[nodiscard]] bool can_wait(PoolIndex pool) const;
  [[nodiscard]] bool blocks_claim(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool needs_quorum(Instant now, PoolIndex pool) const {
    return can_wait(pool) || blocks_claim(now, pool);
  }
  // When to warn that a claim has not begun its quorum wait.
  [[nodiscard]] std::optional<Instant> wait_overdue_at(PoolIndex pool) const;
  [[nodiscard]] Duration interval() const;

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const LeaseBasis& basis_;
  const PartnerLeases& partner_leases_;
  std::vector<Entry> entries_ = std::vector<Entry>(pools_.size());
  std::optional<QuorumCheck> newest_;
  std::optional<Instant> partner_may_fence_until_;
  Instant check_at_;
  std::int64_t unanswered_ = 0;  // checks requested since one completed
  bool standby_loss_logged_ = false;
};

}  // namespace hapair::agent
