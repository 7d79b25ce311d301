// Reservations that follow a pool's storage, and signs of life on them.
#include "agent/types/reservation/pool_reservations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <functional>

#include "tests/unit/agent/types/reservation/memory_disk.h"

namespace hapair::agent {
namespace {

class FollowedPool : public testing::Test {
 protected:
  static constexpr const char* kTitle = "tank/disks";
  struct Node {
    std::string name;
    Keyring keys = test::keys_of(name);
    PoolDisks found{{"one", "two"}};
    std::set<std::string> silent{};
    std::vector<PoolDisks> later{};       // what the search finds after each pause
    std::function<void()> before_open{};  // runs once
  };

  void TearDown() override { std::filesystem::remove_all(folder_); }

  PoolReservations on(Node& node, const ReserveRules& rules = {}) {
    std::filesystem::create_directories(folder_ / node.name);
    const auto open = [this, &node](const std::string& name) {
      if (const auto action = std::exchange(node.before_open, nullptr)) action();
      auto disk = std::make_unique<test::DiskOfNode>(disks_[name], node.name);
      if (node.silent.contains(name)) disk->silent = {0};
      return disk;
    };
    const auto pause = [&node] {
      if (node.later.empty()) return false;
      node.found = node.later.front();
      node.later.erase(node.later.begin());
      return true;
    };
    return {{open, [&node](const auto&) { return node.found; }, pause},
            listed_ ? PoolReservations::Subject{.listed = node.found.disks}
                    : PoolReservations::Subject{.followed = {{kTitle, {"zfs:tank"}}}},
            folder_ / node.name,
            node.keys,
            rules};
  }

  ReserveAnswer monitor_later(Node& node) {
    const auto record = folder_ / node.name / "reservations/tank+disks";
    std::filesystem::last_write_time(record, std::filesystem::last_write_time(record) - std::chrono::minutes(1));
    return on(node, {.register_paths = true}).monitor(kTitle);
  }

  std::filesystem::path folder_ = testing::TempDir() + "followed-pool-" + std::to_string(::getpid());
  std::map<std::string, test::MemoryDisk> disks_;
  bool listed_ = false;  // the disks are named in the configuration instead
  Node alpha_{"alpha"};
  Node beta_{"beta"};
};

TEST_F(FollowedPool, AReplacedDiskIsReleasedAndItsSuccessorReserved) {
  EXPECT_EQ(on(alpha_).monitor(kTitle).code, kReserveNotHeld);
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveDone);
  alpha_.found.disks = {"new", "two"};
  EXPECT_EQ(monitor_later(alpha_).code, kReserveDone);
  EXPECT_FALSE(disks_["new"].may_write("beta"));
  EXPECT_TRUE(disks_["one"].registered.empty());
  on(alpha_).stop(kTitle);
  for (const auto& [name, disk] : disks_) EXPECT_TRUE(disk.registered.empty()) << name;
}

TEST_F(FollowedPool, AStartWaitsUntilAllDisksHaveAppeared) {
  const PoolDisks all = std::exchange(alpha_.found, {});
  EXPECT_EQ(on(alpha_).start(kTitle).code, kReserveFailed);
  alpha_.later = {{}, {{"one"}}, all, all, {}};
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveDone);
  EXPECT_FALSE(disks_["two"].may_write("beta"));
}

TEST_F(FollowedPool, AStartThatHasWaitedLeavesThePartnersDisksAlone) {
  alpha_.later = {std::exchange(alpha_.found, {})};
  on(beta_).start(kTitle);
  EXPECT_EQ(on(alpha_).start(kTitle).code, kReserveFailed);
  EXPECT_EQ(monitor_later(beta_).code, kReserveDone);
  EXPECT_NE(on(alpha_).pulse().code, kReservePreempted);
}

TEST_F(FollowedPool, AFailedSearchReleasesNothing) {
  on(alpha_).start(kTitle);
  alpha_.found = {.gap = "zpool waits for a disk"};
  EXPECT_EQ(monitor_later(alpha_).code, kReserveDegraded);
  EXPECT_FALSE(disks_["one"].may_write("beta"));
}

TEST_F(FollowedPool, ADeadDiskDoesNotStopThePoolAndIsReservedWhenItReturns) {
  alpha_.silent = {"one"};
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveDone);
  EXPECT_EQ(monitor_later(alpha_).code, kReserveDegraded);
  alpha_.silent = {};
  EXPECT_EQ(monitor_later(alpha_).code, kReserveDone);
  EXPECT_FALSE(disks_["one"].may_write("beta"));
}

TEST_F(FollowedPool, OnePreemptedDiskLosesThePool) {
  on(alpha_).start(kTitle);
  beta_.found.disks = {"two"};
  on(beta_).start(kTitle);
  EXPECT_EQ(monitor_later(alpha_).code, kReserveFailed);
  EXPECT_EQ(on(alpha_, {.preempt = false}).start(kTitle).code, kReserveFailed);
  EXPECT_EQ(on(alpha_).pulse().code, kReservePreempted);
  EXPECT_FALSE(disks_["two"].may_write("alpha"));
}

TEST_F(FollowedPool, ASignDuringATakeoverReportsNoPreemption) {
  on(beta_).start(kTitle);
  int during_start = kReserveDone;
  alpha_.before_open = [&] { during_start = on(alpha_).pulse().code; };
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveDone);
  EXPECT_EQ(during_start, kReserveFailed);
  EXPECT_EQ(on(alpha_).pulse().code, kReserveDone);
  on(beta_).start(kTitle);
  EXPECT_EQ(on(alpha_).pulse().code, kReservePreempted);
}

TEST_F(FollowedPool, AKilledStartIsNotTakenForAPreemption) {
  on(beta_).start(kTitle);
  const std::filesystem::path at_kill = folder_ / "at-kill";
  alpha_.before_open = [&] {
    std::filesystem::copy(folder_ / "alpha", at_kill, std::filesystem::copy_options::recursive);
    alpha_.silent = {"one", "two"};
  };
  on(alpha_).start(kTitle);
  std::filesystem::remove_all(folder_ / "alpha");
  std::filesystem::rename(at_kill, folder_ / "alpha");
  alpha_.silent = {};
  EXPECT_EQ(on(alpha_).pulse().code, kReserveFailed);
  EXPECT_EQ(on(alpha_, {.keep = true}).stop(kTitle).code, kReserveDone);
  EXPECT_EQ(on(alpha_).pulse().code, kReserveNotHeld);
  EXPECT_EQ(on(alpha_).fence().code, kReserveDone);
  EXPECT_FALSE(disks_["one"].may_write("beta"));
}

TEST_F(FollowedPool, AStartThatWasKilledWithTheDisksHidesNoLaterPreemption) {
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveDone);
  ASSERT_TRUE(HeldRecord(folder_ / "alpha", "taking-disks").write(kTitle, alpha_.found.disks));
  ASSERT_EQ(on(alpha_).monitor(kTitle).code, kReserveDone);
  on(beta_).start(kTitle);
  EXPECT_EQ(on(alpha_).pulse().code, kReservePreempted);
  on(alpha_, {.keep = true}).stop(kTitle);
  EXPECT_EQ(on(alpha_).fence().code, kReserveFailed);
  EXPECT_FALSE(disks_["one"].may_write("alpha"));
}

TEST_F(FollowedPool, AStartThatReachedNoDiskIsNotTakenForAPreemption) {
  on(beta_).start(kTitle);
  alpha_.silent = {"one", "two"};
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveFailed);
  EXPECT_EQ(on(alpha_, {.keep = true}).stop(kTitle).code, kReserveDone);
  alpha_.silent = {};
  EXPECT_NE(on(alpha_).pulse().code, kReservePreempted);
  EXPECT_EQ(on(alpha_).fence().code, kReserveDone);
  EXPECT_FALSE(disks_["one"].may_write("beta"));
}

TEST_F(FollowedPool, RepeatedStartsThatReachNoListedDiskAreNotTakenForAPreemption) {
  listed_ = true;
  on(beta_).start(kTitle);
  alpha_.silent = {"one", "two"};
  for (int attempt = 0; attempt < 2; ++attempt) {
    ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveFailed);
    EXPECT_EQ(on(alpha_, {.keep = true}).stop(kTitle).code, kReserveDone);
  }
  alpha_.silent = {};
  EXPECT_NE(on(alpha_).pulse().code, kReservePreempted);
  EXPECT_EQ(on(alpha_).fence().code, kReserveDone);
}

TEST_F(FollowedPool, AStartThatReachedNoDiskKeepsAnEarlierFence) {
  on(alpha_).start(kTitle);
  on(alpha_, {.keep = true}).stop(kTitle);
  alpha_.silent = {"one", "two"};
  ASSERT_EQ(on(alpha_).start(kTitle).code, kReserveFailed);
  on(alpha_, {.keep = true}).stop(kTitle);
  alpha_.silent = {};
  EXPECT_FALSE(disks_["one"].may_write("beta"));
  on(alpha_).stop(kTitle);
  EXPECT_TRUE(disks_["one"].registered.empty());
}

// alpha was paused just before its start, and was fenced meanwhile.
TEST_F(FollowedPool, ASupersededOwnerDoesNotLetThePreemptedPartnerWriteAgain) {
  on(beta_).start(kTitle);
  on(alpha_).start(kTitle);
  EXPECT_EQ(on(alpha_, {.preempt = false}).stop(kTitle).code, kReserveDone);
  EXPECT_FALSE(disks_["one"].may_write("beta"));
  EXPECT_EQ(on(alpha_).monitor(kTitle).code, kReserveNotHeld);
}

TEST_F(FollowedPool, AStopThatKeepsTheDisksLeavesThePartnerFenced) {
  on(beta_).start(kTitle);
  on(alpha_).start(kTitle);
  EXPECT_EQ(on(alpha_, {.keep = true}).stop(kTitle).code, kReserveDone);
  EXPECT_EQ(on(alpha_).monitor(kTitle).code, kReserveNotHeld);
  for (const auto& [name, disk] : disks_) EXPECT_FALSE(disk.may_write("beta")) << name;
  EXPECT_EQ(on(beta_).fence().code, kReserveFailed);

  EXPECT_EQ(on(alpha_).start(kTitle).code, kReserveDone);
  EXPECT_EQ(on(alpha_).monitor(kTitle).code, kReserveDone);
}

TEST_F(FollowedPool, KeptDisksAreFreedByALaterStopOrTakenByThePartner) {
  on(alpha_).start(kTitle);
  on(alpha_, {.keep = true}).stop(kTitle);
  on(alpha_).stop(kTitle);
  for (const auto& [name, disk] : disks_) EXPECT_TRUE(disk.registered.empty()) << name;

  on(alpha_).start(kTitle);
  on(alpha_, {.keep = true}).stop(kTitle);
  EXPECT_EQ(on(beta_).start(kTitle).code, kReserveDone);
  EXPECT_FALSE(disks_["one"].may_write("alpha"));
}

TEST_F(FollowedPool, DisksThatWereAbsentAtTheStopCanBeFencedAgain) {
  on(alpha_).start(kTitle);
  alpha_.silent = {"one", "two"};
  on(alpha_, {.keep = true}).stop(kTitle);
  alpha_.silent = {};
  EXPECT_EQ(on(alpha_).fence().code, kReserveDone);
  EXPECT_FALSE(disks_["one"].may_write("beta"));
}

TEST_F(FollowedPool, APreemptedNodeDoesNotFenceAfterItsStop) {
  on(alpha_).start(kTitle);
  on(beta_).start(kTitle);
  on(alpha_, {.keep = true}).stop(kTitle);
  EXPECT_EQ(on(alpha_).fence().code, kReserveFailed);
  EXPECT_TRUE(disks_["one"].may_write("beta"));
}

TEST_F(FollowedPool, TheStatusAfterASlowFenceDoesNotSearchAgain) {
  on(alpha_).start(kTitle);
  const auto list = folder_ / "beta/partner-disks/tank+disks";
  disks_["one"].before_command = [&list](const ReserveOut&) {
    std::filesystem::last_write_time(list, std::filesystem::last_write_time(list) - std::chrono::minutes(1));
  };
  ASSERT_EQ(on(beta_).fence().code, kReserveDone);
  beta_.found = {.gap = "the search timed out"};
  EXPECT_EQ(on(beta_).fence_status().code, kFenceStatusOff);
}

TEST_F(FollowedPool, HalfAMirrorIsNoFence) {
  on(alpha_).start(kTitle);
  beta_.found = {{"two"}, "a disk is missing"};
  EXPECT_EQ(on(beta_).fence().code, kReserveFailed);
  EXPECT_EQ(on(beta_).fence_status().code, kReserveFailed);
  EXPECT_TRUE(disks_["two"].may_write("alpha"));
}

TEST_F(FollowedPool, AFenceTakesADiskThatTheOwnerHasNotReservedYet) {
  on(alpha_).start(kTitle);
  beta_.found.disks.emplace_back("new");
  EXPECT_EQ(on(beta_).fence().code, kReserveDone);
  EXPECT_EQ(on(beta_).fence_status().code, kFenceStatusOff);
  for (const auto& [name, disk] : disks_) EXPECT_FALSE(disk.may_write("alpha")) << name;
}

TEST_F(FollowedPool, TheCountChangesOnlyWithASign) {
  EXPECT_EQ(on(beta_).listen().message, "");
  on(alpha_).start(kTitle);
  const std::string count = on(beta_).listen().message;
  EXPECT_EQ(on(beta_).pulse().code, kReserveNotHeld);
  EXPECT_EQ(on(beta_).listen().message, count);
  EXPECT_EQ(on(alpha_).pulse().code, kReserveDone);
  EXPECT_NE(on(beta_).listen().message, count);
  beta_.silent = {"one"};
  EXPECT_EQ(on(beta_).listen().code, kReserveDegraded);
  beta_.silent = {"one", "two"};
  EXPECT_EQ(on(beta_).listen().code, kReserveFailed);
}

TEST_F(FollowedPool, SignsAreReadFromDisksThatReplacedTheRememberedOnes) {
  on(alpha_).start(kTitle);
  EXPECT_NE(on(beta_).listen().message, "");
  alpha_.found.disks = beta_.found.disks = {"new"};
  monitor_later(alpha_);
  const auto remembered = folder_ / "beta/partner-disks/tank+disks";
  std::filesystem::last_write_time(remembered, std::filesystem::last_write_time(remembered) - std::chrono::seconds(10));
  EXPECT_NE(on(beta_).listen().message, "");
}

TEST_F(FollowedPool, ACounterThatStandsStillFailsTheTest) {
  on(alpha_).start(kTitle);
  for (auto& [name, disk] : disks_) disk.counts = false;
  EXPECT_EQ(on(alpha_).pulse().code, kReserveFailed);
}

}  // namespace
}  // namespace hapair::agent
