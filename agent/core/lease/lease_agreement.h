// Agrees with the partner on both nodes' leases (node_lease.h).
//
// Invariant: if a node is armed, its partner is bound.
//   1. A node stores that it is bound, and then offers its lease. The partner becomes armed when it reads the offer.
//   2. A node that cannot keep its lease withdraws the offer. It stays bound until a status of the partner has seen
//      that, and is not armed on disk either.
// So two nodes that lose only the arbiter go on without leases, and nobody is stopped.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/node_lease.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/lease_messages.h"

namespace hapair::agent {

class LeaseAgreement {
 public:
  LeaseAgreement(const PairState& view, OwnershipStore& store, Publisher& publisher, const LeaseBasis& basis,
                 const NodeLease& lease, const PartnerLeases& theirs, const LeaseSource& source)
      : view_(view),
        store_(store),
        publisher_(publisher),
        basis_(basis),
        lease_(lease),
        theirs_(theirs),
        source_(source) {}

  // Called at every step.
  void update(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

  [[nodiscard]] PublishedLease published() const;
  // Why this node has withdrawn its offer.
  [[nodiscard]] const std::optional<msg::LeaseCause>& withdrawn() const { return withdrawn_; }
  // The watchdog must have a deadline, because this node is bound or about to be.
  [[nodiscard]] bool needs_guard(Instant now) const { return lease_.bound() || may_offer(now); }
  // A release or a consent in the partner's status may be used.
  [[nodiscard]] bool accepts_partners_word(Instant now, PoolIndex pool) const;
  // A shutdown waits for the cancellation of a lease that would stop a pool or reset a node.
  [[nodiscard]] bool delays_exit(Instant now) const;
  [[nodiscard]] bool left_running(PoolIndex pool) const;
  [[nodiscard]] Instant offer_from() const { return offer_from_; }
  [[nodiscard]] bool awaits_watchdog_test() const;

 private:
  void follow_offer();
  void review_promise(Instant now);
  [[nodiscard]] std::optional<msg::LeaseCause> obstacle(Instant now) const;
  [[nodiscard]] bool may_offer(Instant now) const;
  [[nodiscard]] bool partner_has_cancelled() const;

  const PairState& view_;
  OwnershipStore& store_;
  Publisher& publisher_;
  const LeaseBasis& basis_;
  const NodeLease& lease_;
  const PartnerLeases& theirs_;
  const LeaseSource& source_;
  std::optional<msg::LeaseCause> withdrawn_;
  std::uint64_t withdrawn_serial_ = 0;
  Instant offer_from_;
  std::optional<Instant> failed_at_;  // when failed checks last cost the lease
};

}  // namespace hapair::agent
