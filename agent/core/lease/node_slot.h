// The node slot of the mailbox disks. A decision for a node revokes its partner's lease (node_lease.h). Reading the
// slot renews this node's lease.
//
// Every read that begins after a decision shows it, or a vote for it (ownership_ballot.h). A node proposes only on the
// newest decision, and after it has obeyed that, so no revocation is skipped.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/lease/node_lease.h"
#include "agent/core/lease/partner_leases.h"

namespace hapair::agent {

class NodeSlot {
 public:
  NodeSlot(const PairState& view, Outbox& out, const LeaseBasis& basis, NodeLease& lease, const PartnerLeases& theirs)
      : view_(view), out_(out), basis_(basis), lease_(lease), theirs_(theirs) {}

  void on_ballot_done(Instant now, const BallotOutcome& outcome);
  // Called at the end of a step, in this order.
  void note_claim(PoolIndex pool, bool holds) { claims_ = holds ? claims_ | 1U << pool : claims_ & ~(1U << pool); }
  void poll(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

  // When the partner's lease will have expired, if the pool may be taken then.
  [[nodiscard]] std::optional<Instant> expiry_at(PoolIndex pool) const;
  [[nodiscard]] std::optional<LeaseExpiry> expiry(Instant now, PoolIndex pool) const;

 private:
  enum class Ballot : std::uint8_t { none, read, claim, completion };
  struct Committed {
    Instant began;
    Instant at;
  };

  void take_claim(Instant now);
  void log_outage(Instant now, std::optional<BallotOutcome::Kind> kind);
  [[nodiscard]] bool active() const { return view_.config.has_witness() && (lease_.in_use() || lease_.bound()); }
  [[nodiscard]] std::optional<Instant> claim_at() const;
  [[nodiscard]] bool partner_has_voted() const {
    return newest_->vote && newest_->vote->owner != view_.config.own_side();
  }

  const PairState& view_;
  Outbox& out_;
  const LeaseBasis& basis_;
  NodeLease& lease_;
  const PartnerLeases& theirs_;
  Ballot running_ = Ballot::none;
  Instant began_at_;
  Instant due_;
  std::optional<BallotOutcome> newest_;  // empty unless the last ballot has shown what is decided
  std::optional<Committed> committed_;
  std::uint32_t claims_ = 0;  // a bit for each pool whose claim holds
  bool outage_logged_ = false;
};

}  // namespace hapair::agent
