#include "agent/types/reservation/preemption_test.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/types/reservation/memory_disk.h"

namespace hapair::agent::test {
namespace {

class PreemptionTest : public testing::Test {
 protected:
  PreemptionTest() {
    owner_.push_back(std::make_unique<DiskOfNode>(disk_, "alpha"));
    standby_.push_back(std::make_unique<DiskOfNode>(disk_, "beta", 2));
    EXPECT_EQ(start_reservation(owner_, keys_of("alpha")).code, kReserveDone);
  }

  // `meanwhile` runs once in each of the standby's waits.
  ReserveAnswer run(const std::function<void()>& meanwhile) {
    return test_writes(standby_, keys_of("beta"),
                       [&] { return [&, waits = 0]() mutable { return waits++ == 0 && (meanwhile(), true); }; });
  }
  void preempt() { preempt_trial_keys(owner_, keys_of("alpha")); }
  bool only_the_owner_is_left() { return monitor_reservation(owner_, keys_of("alpha")).code == kReserveDone; }

  MemoryDisk disk_;
  Disks owner_;
  Disks standby_;
};

TEST_F(PreemptionTest, PassesOnEachPath) {
  const ReserveAnswer answer = run([this] { preempt(); });
  EXPECT_EQ(answer.code, kReserveDone);
  EXPECT_EQ(answer.message, "memory on 2 paths");
  EXPECT_EQ(std::ranges::count(disk_.log, "alpha:0 preempt_and_abort"), 2);
  EXPECT_TRUE(only_the_owner_is_left());
}

TEST_F(PreemptionTest, FindsADiskThatIgnoresItsReservation) {
  disk_.enforces = false;
  const ReserveAnswer answer = run([this] { preempt(); });
  EXPECT_EQ(answer.code, kReserveFailed);
  EXPECT_THAT(answer.message, testing::HasSubstr("accepts writes from a preempted node"));
}

TEST_F(PreemptionTest, LeavesNoKeyIfTheOwnerDoesNothing) {
  EXPECT_EQ(run([] {}).code, kReserveFailed);
  EXPECT_TRUE(only_the_owner_is_left());
}

TEST_F(PreemptionTest, LeavesATakeoverAlone) {
  const auto take_over = [this] {
    EXPECT_EQ(start_reservation(standby_, keys_of("beta")).code, kReserveDone);
    preempt();
  };
  EXPECT_EQ(run(take_over).code, kReserveFailed);
  EXPECT_EQ(monitor_reservation(standby_, keys_of("beta")).code, kReserveDone);
}

}  // namespace
}  // namespace hapair::agent::test
