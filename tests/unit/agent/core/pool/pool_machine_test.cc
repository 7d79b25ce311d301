#include "agent/core/pool/pool_machine.h"
#include "tests/unit/agent/core/node_rig.h"

namespace hapair::agent {
namespace {

class Machine : public NodeRig {
 protected:
  bool fire(PoolEvent event, std::optional<TakeoverPermit> permit = {}) {
    if (pool_.fire(now_, {event, 1, std::move(permit)}, facts_) == nullptr) return false;
    if (const auto next = pool_.run_entry_actions(now_)) fire(*next);
    return true;
  }
  void finish(ResourceAction action, ActionOutcome outcome) {
    if (const auto event = pool_.on_action_done(now_, {{0, 0}, action, {outcome, 0, "", {}}})) fire(*event);
  }
  void probe(ActionOutcome outcome) {
    pool_.probe(now_);
    finish(ResourceAction::monitor, outcome);
  }
  void claim() {
    probe(ActionOutcome::not_running);
    fire(PoolEvent::partner_holds);
    fire(PoolEvent::partner_down);
    pool_.on_written(now_, write());
    fire(PoolEvent::durable);
    out_.take();
  }
  std::optional<TakeoverPermit> fenced() {
    return TakeoverPermit::from_proof(store_.durable(0), {ProofSource::fence, ProofScope::node, now_}, Epoch(), now_);
  }

  PoolFacts facts_{.epoch_to_claim = Epoch(5)};
  PoolMachine pool_{config_, out_, store_, 0};
};

TEST_F(Machine, StartsOnlyWithAPermitAndAfterTheEpochIsOnDisk) {
  claim();
  EXPECT_FALSE(fire(PoolEvent::fence_confirmed));
  EXPECT_TRUE(fire(PoolEvent::fence_confirmed, fenced()));
  EXPECT_FALSE(sent<RunResource>());
  pool_.on_written(now_, write());
  fire(PoolEvent::durable);
  EXPECT_EQ(sent<RunResource>().value().action, ResourceAction::start);
  EXPECT_EQ(store_.durable(0).epoch, Epoch(5));
}

TEST_F(Machine, AnEarlierPermitDoesNotStandInForAFailedProof) {
  claim();
  fire(PoolEvent::fence_confirmed, fenced());
  pool_.on_written(now_, write());
  fire(PoolEvent::durable);
  finish(ResourceAction::start, ActionOutcome::succeeded);
  fire(PoolEvent::operator_giveback);
  finish(ResourceAction::stop, ActionOutcome::failed);
  ASSERT_EQ(pool_.state(), PoolState::failed);
  // The wanted record says that the pool is held, but the one on disk does not.
  store_.edit(0).held = false;
  write();
  store_.edit(0).held = true;
  fire(PoolEvent::operator_takeover);
  out_.take();
  finish(ResourceAction::monitor, ActionOutcome::not_running);
  EXPECT_EQ(pool_.state(), PoolState::probing);
  EXPECT_FALSE(sent<RunResource>());
}

TEST_F(Machine, AFailedWriteBlocksTakeoversUntilTheDiskRecovers) {
  claim();
  fire(PoolEvent::fence_confirmed, fenced());
  fire(pool_.on_write_failed(store_.next_generation()).value());
  EXPECT_EQ(pool_.state(), PoolState::elsewhere);
  EXPECT_FALSE(store_.wanted(0).held);
  pool_.allow_takeover_unless_disk_failed();
  EXPECT_TRUE(pool_.takeover_refused());
  pool_.on_disk_recovered();
  EXPECT_FALSE(pool_.takeover_refused() || pool_.failed_here());
}

TEST_F(Machine, MaintenanceAndAnExpiredLeaseEachPostponeAStart) {
  store_.acquire(0, Epoch(3));
  write();
  facts_.in_maintenance = facts_.lease_expired = true;
  probe(ActionOutcome::not_running);
  EXPECT_TRUE(pool_.awaits_lease());
  facts_.lease_expired = false;
  probe(ActionOutcome::not_running);
  EXPECT_TRUE(pool_.held_back());
  facts_.in_maintenance = false;
  probe(ActionOutcome::not_running);
  EXPECT_EQ(pool_.state(), PoolState::starting);
}

}  // namespace
}  // namespace hapair::agent
