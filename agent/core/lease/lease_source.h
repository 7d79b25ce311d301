// The arbiter that renews this node's leases and proves that the partner's have expired. This base class grants no
// leases, and is used directly if no such arbiter is configured.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/ownership/permit.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class LeaseSource {
 public:
  // A completed check of the arbiter for one pool.
  struct Check {
    PoolIndex pool = 0;
    Instant began;
    bool recovered = false;  // the first success after a logged loss of the arbiter
  };

  LeaseSource() = default;
  LeaseSource(const LeaseSource&) = delete;
  LeaseSource& operator=(const LeaseSource&) = delete;
  virtual ~LeaseSource() = default;

  virtual std::vector<Check> on_disks_read(Instant, const OwnershipSeen&) { return {}; }
  virtual std::vector<Check> on_quorum_seen(Instant, const QuorumSeen&) { return {}; }
  virtual void on_ballot_done(Instant, const BallotDone&) {}
  virtual void on_transition(Instant, PoolIndex, const Transition&) {}
  virtual void on_partner_restart() {}
  // Called whenever the pool is reconciled.
  virtual void update(Instant, PoolIndex) {}
  virtual void check_soon(Instant, PoolIndex) {}
  // Called at the end of a step, for each pool and then for the node. They return true if a check begins.
  virtual bool poll_pool(Instant, PoolIndex, bool /*claim_holds*/) { return false; }
  virtual bool poll_node(Instant) { return false; }
  virtual void add_wakeups(Wakeup&, PoolIndex, bool /*claim_holds*/) const {}

  // As the owner:

  // True if checks of the arbiter can renew this pool's lease.
  [[nodiscard]] virtual bool tracks(PoolIndex) const { return false; }
  // When the newest successful check began.
  [[nodiscard]] virtual Instant checked_at(PoolIndex) const { return {}; }
  [[nodiscard]] virtual bool loss_logged(PoolIndex) const { return false; }
  // True if the newest check found nothing that forbids a renewal.
  [[nodiscard]] virtual bool allows_renewal(PoolIndex) const { return true; }
  // The arbiter stores claims, so a check can safely renew a lease that has already expired.
  [[nodiscard]] virtual bool stores_claims() const { return true; }
  [[nodiscard]] virtual bool partner_claimed(PoolIndex) const { return false; }
  // How long the partner waits before it takes over.
  [[nodiscard]] virtual Duration takeover_wait() const { return {}; }
  [[nodiscard]] virtual msg::LeaseProblem renewal_problem(Instant, PoolIndex) const {
    return {msg::LeaseCause::too_few_disks};
  }
  // What keeps the nodes from agreeing on a lease, given a status from the partner.
  [[nodiscard]] virtual std::optional<msg::LeaseProblem> agreement_problem() const { return std::nullopt; }
  // The decision that made this node the owner. Reads of the mailbox disks are checked against it.
  [[nodiscard]] virtual const std::optional<ccm::OwnershipDecision>& own_decision(PoolIndex) const {
    static const std::optional<ccm::OwnershipDecision> kNone;
    return kNone;
  }

  // As the claimant:

  // True if the arbiter itself has shown this node that the partner owns the pool.
  [[nodiscard]] virtual bool confirms_owner(PoolIndex) const { return false; }
  // The claim is stored at the arbiter and can no longer be withdrawn.
  [[nodiscard]] virtual bool claim_committed(PoolIndex) const { return false; }
  [[nodiscard]] virtual std::optional<Instant> expiry_at(PoolIndex) const { return std::nullopt; }
  [[nodiscard]] virtual std::optional<TakeoverPermit> expiry_permit(Instant, PoolIndex) const { return std::nullopt; }
  [[nodiscard]] virtual std::optional<LeaseExpiry> node_expiry(Instant, PoolIndex) const { return std::nullopt; }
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
