// Leases on the mailbox disks: ballots commit an ownership or a claim, and reads renew the owner's lease. The safety
// argument is in agent/core/arbiter/lease.h.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/arbiter/lease.h"
#include "agent/core/arbiter/ownership_ballot.h"
#include "agent/core/arbiter/ownership_reader.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/node_slot.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/lease/witness_ballots.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/ownership/permit.h"
#include "agent/core/partner/copy_leases.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class MailboxSource final : public LeaseSource {
 public:
  MailboxSource(const EngineConfig& config, Outbox& out, const OwnershipStore& store, const PartnerTracker& partner,
                const Pools& pools, const LeaseBasis& basis, const PartnerLeases& partner_leases,
                CopyLeases& copy_leases, WitnessBallots& witness, NodeSlot& node_slot);

  std::vector<Check> on_disks_read(Instant now, const OwnershipSeen& event) override;
  void on_ballot_done(Instant now, const BallotDone& event) override;
  void on_transition(Instant now, PoolIndex pool, const Transition& row) override;
  void on_partner_restart() override;
  void update(Instant now, PoolIndex pool) override;
  void check_soon(Instant now, PoolIndex pool) override { slots_[pool].read_at = now; }
  bool poll_pool(Instant now, PoolIndex pool, bool claim_holds) override;
  bool poll_node(Instant now) override {
    node_slot_.poll(now);
    return false;
  }
  void add_wakeups(Wakeup& wakeup, PoolIndex pool, bool claim_holds) const override;

  [[nodiscard]] bool tracks(PoolIndex pool) const override { return slots_[pool].own.has_value(); }
  [[nodiscard]] Instant checked_at(PoolIndex pool) const override { return slots_[pool].checked_at; }
  [[nodiscard]] bool loss_logged(PoolIndex pool) const override { return slots_[pool].loss_logged; }
  [[nodiscard]] bool allows_renewal(PoolIndex pool) const override { return renews_lease(slots_[pool].shows); }
  [[nodiscard]] bool partner_claimed(PoolIndex pool) const override;
  [[nodiscard]] Duration takeover_wait() const override { return expiry_wait(basis_.lease_over()); }
  [[nodiscard]] msg::LeaseProblem renewal_problem(Instant now, PoolIndex pool) const override;
  [[nodiscard]] std::optional<msg::LeaseProblem> agreement_problem() const override;
  [[nodiscard]] const std::optional<ccm::OwnershipDecision>& own_decision(PoolIndex pool) const override {
    return slots_[pool].own;
  }

  [[nodiscard]] bool confirms_owner(PoolIndex pool) const override;
  [[nodiscard]] bool claim_committed(PoolIndex pool) const override {
    return slots_[pool].claim || node_slot_.expiry_at(pool);
  }
  [[nodiscard]] std::optional<Instant> expiry_at(PoolIndex pool) const override;
  [[nodiscard]] std::optional<TakeoverPermit> expiry_permit(Instant now, PoolIndex pool) const override;
  [[nodiscard]] std::optional<LeaseExpiry> node_expiry(Instant now, PoolIndex pool) const override {
    return node_slot_.expiry(now, pool);
  }

 private:
  enum class Ballot : std::uint8_t { none, learn, own, claim, witness };
  struct Slot {
    Ballot running = Ballot::none;
    Instant began_at;   // of the newest ballot
    Instant ballot_at;  // the earliest start of the next ballot
    std::optional<ccm::OwnershipDecision> newest;
    std::optional<ccm::OwnershipValue> vote;  // in the instance after `newest`
    bool current = false;                     // `newest` was learned in the pool's current state
    std::optional<ccm::OwnershipDecision> own;
    Instant checked_at;
    Instant read_at;
    ClaimObservation shows = ClaimObservation::none;
    bool loss_logged = false;
    std::optional<ccm::OwnershipDecision> claim;
    Instant claim_committed_at;
  };

  void begin_ballot(Instant now, PoolIndex pool, Ballot ballot);
  void take_ownership(Instant now, PoolIndex pool);
  void take_claim(Instant now, PoolIndex pool);
  void log_loss(Instant now, PoolIndex pool, std::optional<BallotOutcome::Kind> ballot);
  [[nodiscard]] bool runs(PoolIndex pool) const;
  // The epoch at which the partner is known to own the pool.
  [[nodiscard]] std::optional<Epoch> partner_epoch(PoolIndex pool) const;
  [[nodiscard]] Ballot next_ballot(PoolIndex pool, bool claim_holds) const;
  [[nodiscard]] Ballot next_witness_ballot(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> reread_at(PoolIndex pool) const;
  [[nodiscard]] Instant ballot_at(PoolIndex pool, Ballot ballot) const;

  const EngineConfig& config_;
  Outbox& out_;
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const LeaseBasis& basis_;
  const PartnerLeases& partner_leases_;
  CopyLeases& copy_leases_;
  WitnessBallots& witness_;
  NodeSlot& node_slot_;
  std::vector<Slot> slots_ = std::vector<Slot>(pools_.size());
};

}  // namespace hapair::agent
