#include <gtest/gtest.h>

#include "agent/types/reservation/orders.h"
#include "agent/types/reservation/taking.h"
#include "tests/unit/agent/types/reservation/memory_disk.h"

namespace hapair::agent {
namespace {

// Three paths. The parameter is the one that has logged in again; the first holds the reservation.
class EndedLogins : public testing::TestWithParam<std::size_t> {
 protected:
  static constexpr std::size_t kPaths = 3;
  static constexpr int kMostCommands = 9;  // three probes, two changes, the preemption, and three changes

  EndedLogins() { set_up(); }

  void set_up() {
    disk_ = {};
    disks_.clear();
    disks_.push_back(std::make_unique<test::DiskOfNode>(disk_, "alpha", kPaths));
    start_reservation(disks_, alpha_);
    node().log_in_again(GetParam());
    node().new_path = true;
    monitor();
    node().new_path = false;
  }
  test::DiskOfNode& node() { return static_cast<test::DiskOfNode&>(*disks_.front()); }
  int monitor() { return monitor_reservation(disks_, alpha_, {.register_paths = true}).code; }
  void expect_all_paths_write() {
    for (std::size_t path = 0; path < kPaths; ++path)
      EXPECT_TRUE(disk_.registered.contains({"alpha", path == GetParam() ? node().nexus_of[path] : path})) << path;
    EXPECT_EQ(disk_.said().reservation, (Reservation{alpha_.own(), kWriteExclusiveRegistrantsOnly}));
  }
  void before_command(int number, std::function<void()> work) {
    disk_.before_command = [number, work = std::move(work)](const ReserveOut&) mutable {
      if (number-- == 0) work();
    };
  }

  test::MemoryDisk disk_;
  Disks disks_;
  Keyring alpha_ = test::keys_of("alpha");
};

TEST_P(EndedLogins, TheKeyIsRemovedWhileEveryPathCanWrite) {
  ASSERT_EQ(disk_.registered.size(), kPaths + 1);
  disk_.before_command = [this](const ReserveOut&) { expect_all_paths_write(); };
  EXPECT_EQ(monitor(), kReserveDone);
  EXPECT_EQ(disk_.registered.size(), kPaths);
  EXPECT_EQ(disk_.said().count(alpha_.own()), kPaths);
  disk_.log.clear();
  EXPECT_EQ(monitor(), kReserveDone);
  EXPECT_TRUE(disk_.log.empty());
}

TEST_P(EndedLogins, APathThatFallsSilentAtAnyStepKeepsItsRegistration) {
  for (std::size_t silent = 0; silent < kPaths; ++silent) {
    for (int step = 0; step < kMostCommands; ++step) {
      set_up();
      before_command(step, [&] { node().silent = {silent}; });
      monitor();
      expect_all_paths_write();
      before_command(-1, [] {});
      node().silent = {};
      monitor();
      EXPECT_EQ(monitor(), kReserveDone);
      EXPECT_EQ(disk_.said().keys, std::vector(kPaths, alpha_.own())) << silent << " " << step;
    }
  }
}

TEST_P(EndedLogins, AFenceAtAnyStepIsNotUndone) {
  for (int step = 0; step < kMostCommands; ++step) {
    set_up();
    test::DiskOfNode partner(disk_, "beta");
    bool fenced = false;
    before_command(step, [&] { fenced = take(partner, test::keys_of("beta")).has_value(); });
    monitor();
    EXPECT_TRUE(fenced) << step;
    EXPECT_FALSE(disk_.may_write("alpha")) << step;
  }
}

TEST_P(EndedLogins, AStopRemovesTheSpareKey) {
  ASSERT_TRUE(node().send(2, {ReserveOutAction::change_key, alpha_.own(), alpha_.spare()}));
  stop_reservation(disks_, alpha_);
  EXPECT_EQ(disk_.said().count(alpha_.spare()), 0U);
}

INSTANTIATE_TEST_SUITE_P(HolderOrNot, EndedLogins, testing::Values(0, 1));

}  // namespace
}  // namespace hapair::agent
