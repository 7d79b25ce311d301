#include "tests/unit/agent/core/node_rig.h"

namespace hapair::agent {
namespace {

using Store = NodeRig;
using Write = OwnershipStore::Write;

TEST_F(Store, AnEditIsDurableOnlyAfterItsWrite) {
  EXPECT_FALSE(store_.next_write(now_, false));
  store_.acquire(0, Epoch(3));
  const auto request = store_.next_write(now_, false);
  ASSERT_TRUE(request);
  EXPECT_FALSE(store_.durable(0).held);
  EXPECT_EQ(store_.on_written(request->generation - 1), Write::stale);
  EXPECT_EQ(store_.on_written(request->generation), Write::same_health);
  EXPECT_TRUE(store_.durable(0).held);
  EXPECT_TRUE(store_.flushed());
}

TEST_F(Store, WritesOneAtATimeAndKnowsTheOneInFlight) {
  store_.acquire(0, Epoch(3));
  ASSERT_TRUE(store_.next_write(now_, false));
  store_.release(0);
  EXPECT_FALSE(store_.next_write(now_, true));
  EXPECT_TRUE(store_.in_any_version(0, [](const PoolDurable& record) { return record.held; }));
}

TEST_F(Store, AFailedAcquisitionIsDoubtfulUntilAWriteSucceeds) {
  store_.acquire(0, Epoch(3));
  EXPECT_EQ(store_.on_failed(now_, store_.next_write(now_, false)->generation), Write::health_changed);
  store_.roll_back(0);
  EXPECT_TRUE(store_.doubtful());
  EXPECT_FALSE(store_.next_write(now_, false));
  const auto retry = store_.next_write(store_.next_wakeup().value(), false);
  ASSERT_TRUE(retry);
  EXPECT_FALSE(retry->state.pools[0].held);
  EXPECT_EQ(store_.on_written(retry->generation), Write::health_changed);
  EXPECT_FALSE(store_.doubtful());
}

TEST_F(Store, PossessionSurvivesARestartButNotAReboot) {
  store_.acquire(0, Epoch(3));
  store_.edit(0).claim = Epoch(5);
  write();
  for (const bool same_boot : {true, false}) {
    OwnershipStore next(config_);
    ASSERT_TRUE(next.load(store_.durable(), boot(same_boot ? 1 : 2)));
    EXPECT_EQ(next.durable(0).held, same_boot);
    EXPECT_EQ(next.durable(0).epoch, Epoch(3));
    EXPECT_EQ(next.durable(0).claim, Epoch());
  }
}

TEST_F(Store, RefusesAConfigurationWithoutALeasedPool) {
  store_.edit(0).leased = true;
  write();
  config_.pools[0].name = *PoolName::parse("other");
  EXPECT_EQ(OwnershipStore(config_).load(store_.durable(), boot(1)).error().view(), "pool");
}

}  // namespace
}  // namespace hapair::agent
