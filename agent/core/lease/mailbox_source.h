// Runs the ballots on the mailbox disks: on the node slot for the leases, and on the pools' slots for the witness.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/arbiter/lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/node_slot.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/lease/witness_ballots.h"
#include "agent/core/pair/pair_state.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

class MailboxSource final : public LeaseSource {
 public:
  MailboxSource(PairState& state, const LeaseBasis& basis, const PartnerLeases& theirs, WitnessBallots& witness,
                NodeSlot& node_slot)
      : state_(state), basis_(basis), theirs_(theirs), witness_(witness), node_slot_(node_slot) {}

  void on_ballot_done(Instant now, const BallotDone& event) override;
  void on_transition(Instant now, PoolIndex pool, const Transition& row) override;
  void on_partner_restart() override;
  void poll_pool(Instant now, PoolIndex pool, bool claim_holds) override;
  void poll_node(Instant now) override { node_slot_.poll(now); }
  void add_wakeups(Wakeup& wakeup, PoolIndex pool) const override;

  [[nodiscard]] Duration takeover_wait() const override { return expiry_wait(basis_.lease_over()); }
  [[nodiscard]] std::optional<msg::LeaseProblem> agreement_problem() const override;
  [[nodiscard]] bool claim_committed(PoolIndex pool) const override { return expiry_at(pool).has_value(); }
  [[nodiscard]] std::optional<Instant> expiry_at(PoolIndex pool) const override { return node_slot_.expiry_at(pool); }
  [[nodiscard]] std::optional<LeaseExpiry> expiry(Instant now, PoolIndex pool) const override {
    return node_slot_.expiry(now, pool);
  }

 private:
  enum class Ballot : std::uint8_t { none, learn, propose };
  // What this node knows about one pool's slot.
  struct Slot {
    bool running = false;
    Instant began_at;   // of the newest ballot
    Instant ballot_at;  // the earliest start of the next ballot
    std::optional<ccm::OwnershipDecision> newest;
    std::optional<ccm::OwnershipValue> vote;  // in the instance after `newest`
    bool current = false;                     // `newest` was learned in the pool's current state
    bool loss_logged = false;
  };

  void begin_ballot(Instant now, PoolIndex pool, Ballot ballot);
  void log_loss(Instant now, PoolIndex pool, BallotOutcome::Kind ballot);
  [[nodiscard]] Ballot next_ballot(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> reread_at(PoolIndex pool) const;

  PairState& state_;
  const LeaseBasis& basis_;
  const PartnerLeases& theirs_;
  WitnessBallots& witness_;
  NodeSlot& node_slot_;
  std::vector<Slot> slots_ = std::vector<Slot>(state_.pools.size());
};

}  // namespace hapair::agent
