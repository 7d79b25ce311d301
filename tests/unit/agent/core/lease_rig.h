// Adds the pool and its leases, with the arbiter `Source`.
#pragma once

#include "agent/core/lease/mailbox_source.h"
#include "agent/core/lease/quorum_source.h"
#include "tests/unit/agent/core/partner_rig.h"

namespace hapair::agent {

template <class Source>
class LeaseRig : public PartnerRig {
 protected:
  static constexpr bool kQuorum = std::is_same_v<Source, QuorumSource>;

  LeaseRig() {
    theirs_.mailbox = kQuorum ? quorum_digest("cluster") : 1;
    basis_.update(now_, {true, true, seconds(2), now_ + seconds(60), theirs_.mailbox});
    verdict(Verdict::alive);
  }

  void fire(PoolEvent event) {
    const Transition* row = pool().fire(now_, {event, 1}, {.epoch_to_claim = Epoch(5)});
    ASSERT_NE(row, nullptr);
    source_.on_transition(now_, 0, *row);
  }
  void probe(ActionOutcome outcome) {
    pool().probe(now_);
    fire(pool().on_action_done(now_, {{0, 0}, ResourceAction::monitor, {outcome, 0, "", {}}}).value());
    out_.take();
  }
  void serve_here() {
    store_.acquire(0, Epoch(3));
    write();
    theirs_.pools[0].owner = PoolOwner::reader;
    theirs_.pools[0].state = PoolState::elsewhere;
    publish();
    probe(ActionOutcome::succeeded);
  }
  void serve_there() {
    theirs_.lease_over = seconds(10);
    publish();
    ownership_.follow(0, PoolState::elsewhere);
    write();
    probe(ActionOutcome::not_running);
  }
  void claim() {
    verdict(Verdict::unreachable);
    fire(PoolEvent::partner_down);
    pool().on_written(now_, write());
    fire(PoolEvent::durable);
    out_.take();
  }
  PoolMachine& pool() { return pools_[0]; }

  Source make_source() {
    if constexpr (kQuorum) {
      return {config_, out_, lifecycle_, store_, partner_, pools_, basis_, partner_leases_};
    } else {
      return {state_, basis_, partner_leases_, witness_, node_slot_};
    }
  }

  InhibitionSet& inhibitions_ = state_.inhibitions;
  PoisonState& poison_ = state_.poison;
  DiskContact& contact_ = state_.contact;
  PartnerOwnership& ownership_ = state_.ownership;
  Publisher& publisher_ = state_.publisher;
  Pools& pools_ = state_.pools;
  LeaseBasis basis_{config_, out_, store_, true};
  PartnerLeases partner_leases_{store_, partner_, basis_};
  WitnessBallots witness_{state_, partner_leases_};
  NodeLease node_lease_{state_, basis_, store_, partner_, publisher_};
  NodeSlot node_slot_{state_, out_, basis_, node_lease_, partner_leases_};
  Source source_ = make_source();
};

}  // namespace hapair::agent
