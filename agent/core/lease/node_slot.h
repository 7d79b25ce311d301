// The node slot of the mailbox disks. Reading it renews this node's lease (node_lease.h), and a decision on it ends the
// partner's. slot_decision.h has the kinds of decision.
//
// A challenge is harmless, so a node commits one as soon as its partner is silent. The partner's lease then runs out
// during the silence timeout, instead of after it.
//
// Rules
//   S1. A read renews the lease unless the newest decision, or a vote after it, is a challenge or revocation of the
//       partner. A node answers those, a revocation only after it has obeyed it.
//   S2. A node proposes only on the newest decision. It never follows its own revocation with a challenge, so the
//       partner cannot miss a revocation.
//   S3. After its revocation is decided, a node counts the partner's lease from when it learned of the first decision
//       in its unbroken series of challenges and revocations.
//
// Proof. Every read that begins after a decision shows it, a vote for it, or a later one (ownership_ballot.h). The
// series has consecutive instances, so there is no answer in it. By S1, the last renewal began before the series.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/lease/node_lease.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/lease/slot_decision.h"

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
  enum class Ballot : std::uint8_t { none, read, claim, other };
  struct Series {
    Instant since;
    std::uint64_t instance = 0;  // of its newest decision
  };
  struct Committed {
    Instant began;
    Instant at;
    Instant series_since;
  };

  void follow_series(Instant now, const ccm::OwnershipDecision& decided);
  void take_claim(Instant now);
  void log_outage(Instant now, std::optional<BallotOutcome::Kind> kind);
  [[nodiscard]] std::optional<Instant> claim_at() const;
  [[nodiscard]] std::optional<Proposal> next_proposal(Instant now) const;
  [[nodiscard]] bool blocks(const ccm::OwnershipValue& value) const {
    return value.owner == ccm::other(view_.config.own_side()) && kind_of(value) != SlotDecision::answer;
  }
  [[nodiscard]] bool vote_blocks() const { return newest_->vote && blocks(*newest_->vote); }

  const PairState& view_;
  Outbox& out_;
  const LeaseBasis& basis_;
  NodeLease& lease_;
  const PartnerLeases& theirs_;
  Ballot running_ = Ballot::none;
  Instant began_at_;
  Instant due_;
  std::optional<BallotOutcome> newest_;  // empty unless the last ballot has shown what is decided
  std::optional<Series> series_;
  std::optional<Committed> committed_;
  std::uint32_t claims_ = 0;  // a bit for each pool whose claim holds
  bool challenged_ = false;   // once for each silence, because the answer delays a renewal
  bool outage_logged_ = false;
};

}  // namespace hapair::agent
