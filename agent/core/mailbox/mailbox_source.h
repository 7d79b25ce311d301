// Runs the ballots on the mailbox disks: for the node leases, for the witness, and for an older partner's leases.
#pragma once

#include <optional>
#include <vector>

#include "agent/core/arbiter/lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/node_slot.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/lease/pool_slot.h"
#include "agent/core/lease/witness_ballots.h"
#include "agent/core/older/ownership_ballots.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class MailboxSource final : public LeaseSource {
 public:
  MailboxSource(PairState& state, const LeaseBasis& basis, const PartnerLeases& theirs, WitnessBallots& witness,
                NodeSlot& node_slot)
      : state_(state), basis_(basis), theirs_(theirs), witness_(witness), node_slot_(node_slot) {}

  void on_ballot_done(Instant now, const BallotDone& event) override;
  void on_transition(Instant now, PoolIndex pool, const Transition& row) override;
  void on_partner_restart() override;
  void update(Instant now, PoolIndex pool) override;
  bool poll_pool(Instant now, PoolIndex pool, bool claim_holds) override;
  bool poll_node(Instant now) override {
    node_slot_.poll(now);
    return false;
  }
  void add_wakeups(Wakeup& wakeup, PoolIndex pool, bool claim_holds) const override;

  [[nodiscard]] Duration takeover_wait() const override { return expiry_wait(basis_.lease_over()); }
  [[nodiscard]] msg::LeaseProblem renewal_problem(Instant now, PoolIndex pool) const override;
  [[nodiscard]] std::optional<msg::LeaseProblem> agreement_problem() const override;
  [[nodiscard]] bool claim_committed(PoolIndex pool) const override {
    return older_.of(pool).claim || node_slot_.expiry_at(pool);
  }
  [[nodiscard]] std::optional<Instant> expiry_at(PoolIndex pool) const override;
  [[nodiscard]] std::optional<LeaseExpiry> node_expiry(Instant now, PoolIndex pool) const override {
    return node_slot_.expiry(now, pool);
  }

  // Only for an older partner:

  std::vector<Check> on_disks_read(Instant now, const OwnershipSeen& event) override {
    return older_.on_disks_read(now, event);
  }
  void check_soon(Instant now, PoolIndex pool) override { older_.read_soon(now, pool); }
  [[nodiscard]] bool tracks(PoolIndex pool) const override { return older_.of(pool).own.has_value(); }
  [[nodiscard]] Instant checked_at(PoolIndex pool) const override { return older_.of(pool).checked_at; }
  [[nodiscard]] bool loss_logged(PoolIndex pool) const override { return slots_[pool].loss_logged; }
  [[nodiscard]] bool allows_renewal(PoolIndex pool) const override { return renews_lease(older_.of(pool).shows); }
  [[nodiscard]] bool partner_claimed(PoolIndex pool) const override { return older_.partner_claimed(pool); }
  [[nodiscard]] const std::optional<ccm::OwnershipDecision>& own_decision(PoolIndex pool) const override {
    return older_.of(pool).own;
  }
  [[nodiscard]] bool confirms_owner(PoolIndex pool) const override { return older_.confirms_owner(pool); }
  [[nodiscard]] std::optional<TakeoverPermit> expiry_permit(Instant now, PoolIndex pool) const override {
    return older_.expiry_permit(now, pool);
  }

 private:
  void begin_ballot(Instant now, PoolIndex pool, PoolBallot ballot);
  void log_loss(Instant now, PoolIndex pool, std::optional<BallotOutcome::Kind> ballot);
  [[nodiscard]] PoolBallot next_ballot(PoolIndex pool, bool claim_holds) const;
  [[nodiscard]] PoolBallot next_witness_ballot(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> reread_at(PoolIndex pool) const;
  [[nodiscard]] Instant ballot_at(PoolIndex pool, PoolBallot ballot) const;

  PairState& state_;
  const LeaseBasis& basis_;
  const PartnerLeases& theirs_;
  WitnessBallots& witness_;
  NodeSlot& node_slot_;
  std::vector<PoolSlot> slots_ = std::vector<PoolSlot>(state_.pools.size());
  OwnershipBallots older_{state_, basis_, theirs_, slots_};
};

}  // namespace hapair::agent
