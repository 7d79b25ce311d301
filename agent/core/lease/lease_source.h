// The arbiter that renews this node's lease and proves that the partner's has expired. This base class grants no
// leases, and is used directly if no such arbiter is configured.
#pragma once

#include <optional>

#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class LeaseSource {
 public:
  LeaseSource() = default;
  LeaseSource(const LeaseSource&) = delete;
  LeaseSource& operator=(const LeaseSource&) = delete;
  virtual ~LeaseSource() = default;

  virtual void on_quorum_seen(Instant, const QuorumSeen&) {}
  virtual void on_ballot_done(Instant, const BallotDone&) {}
  virtual void on_transition(Instant, PoolIndex, const Transition&) {}
  virtual void on_partner_restart() {}
  // Called whenever the pool is reconciled.
  virtual void update(Instant, PoolIndex) {}
  virtual void check_soon(Instant) {}
  // Called at the end of a step, for each pool and then for the node.
  virtual void poll_pool(Instant, PoolIndex, bool /*claim_holds*/) {}
  virtual void poll_node(Instant) {}
  virtual void add_wakeups(Wakeup&, PoolIndex) const {}

  // As the owner:

  // How long the partner waits before it takes over.
  [[nodiscard]] virtual Duration takeover_wait() const { return {}; }
  [[nodiscard]] virtual msg::LeaseProblem renewal_problem(Instant) const { return {msg::LeaseCause::too_few_disks}; }
  // What keeps the nodes from agreeing on a lease, given a status from the partner.
  [[nodiscard]] virtual std::optional<msg::LeaseProblem> agreement_problem() const { return std::nullopt; }

  // As the claimant:

  // The claim is stored at the arbiter and can no longer be withdrawn.
  [[nodiscard]] virtual bool claim_committed(PoolIndex) const { return false; }
  [[nodiscard]] virtual std::optional<Instant> expiry_at(PoolIndex) const { return std::nullopt; }
  [[nodiscard]] virtual std::optional<LeaseExpiry> expiry(Instant, PoolIndex) const { return std::nullopt; }
  // There is no fence device, and no claim can end the lease of a partner that responds.
  [[nodiscard]] virtual bool partner_keeps_lease() const { return false; }
  [[nodiscard]] virtual bool partner_is_member() const { return false; }
  // The arbiter decides which side of a split may fence.
  [[nodiscard]] virtual bool breaks_ties() const { return false; }
  [[nodiscard]] virtual bool withholds_fence(Instant) const { return false; }
  // If this node has got the arbiter's vote late in a split, the partner may have had it first. The partner counts it
  // for a while longer, and may start a fence until this time.
  [[nodiscard]] virtual std::optional<Instant> partner_may_fence_until() const { return std::nullopt; }
};

}  // namespace hapair::agent
