// Disks and paths that are away for a while.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "agent/types/reservation/orders.h"
#include "agent/types/reservation/returning_paths.h"
#include "tests/unit/agent/types/reservation/memory_disk.h"

namespace hapair::agent {
namespace {

using test::DiskOfNode;
using test::keys_of;
using test::MemoryDisk;

class RaidSet : public testing::Test {
 protected:
  Disks seen_by(const std::string& node, std::size_t paths) {
    Disks disks;
    for (MemoryDisk& disk : disks_) disks.push_back(std::make_unique<DiskOfNode>(disk, node, paths));
    return disks;
  }
  static DiskOfNode& at(Disks& disks, std::size_t i) { return static_cast<DiskOfNode&>(*disks[i]); }
  void start_with_a_path_down() {
    at(alphas_, 0).silent = {1};
    ASSERT_EQ(start_reservation(alphas_, alpha_).code, kReserveDone);
    at(alphas_, 0).silent = {};
  }

  static constexpr ReserveRules kOneMissing{.max_missing = 1};
  static constexpr ReserveRules kMending{.register_paths = true};
  std::array<MemoryDisk, 3> disks_;
  Keyring alpha_ = keys_of("alpha");
  Keyring beta_ = keys_of("beta");
  Disks alphas_ = seen_by("alpha", 2);
  Disks betas_ = seen_by("beta", 1);
  Disks none_;
};

TEST_F(RaidSet, RunsWithoutAsManyDisksAsAreConfigured) {
  at(betas_, 0).silent = {0};
  EXPECT_EQ(monitor_reservation(betas_, beta_, kOneMissing).code, kReserveNotHeld);
  EXPECT_EQ(start_reservation(betas_, beta_).code, kReserveFailed);
  EXPECT_EQ(start_reservation(betas_, beta_, kOneMissing).code, kReserveDone);
  EXPECT_EQ(monitor_reservation(betas_, beta_, kOneMissing).code, kReserveDegraded);
  at(betas_, 1).silent = {0};
  EXPECT_EQ(monitor_reservation(betas_, beta_, kOneMissing).code, kReserveFailed);
  EXPECT_EQ(start_reservation(betas_, beta_, kOneMissing).code, kReserveFailed);
}

TEST_F(RaidSet, AFenceStillNeedsEveryDisk) {
  start_reservation(alphas_, alpha_);
  at(betas_, 0).silent = {0};
  EXPECT_EQ(fence_by_reservation(none_, betas_, beta_, kOneMissing).code, kReserveFailed);
  at(betas_, 0).silent = {};
  EXPECT_EQ(fence_by_reservation(none_, betas_, beta_, kOneMissing).code, kReserveDone);
  EXPECT_NE(monitor_reservation(alphas_, alpha_, {.max_missing = 2}).code, kReserveDegraded);
}

TEST_F(RaidSet, AResumedStartNeverUndoesAPreemption) {
  start_reservation(alphas_, alpha_);
  EXPECT_EQ(start_reservation(alphas_, alpha_, {.preempt = false}).code, kReserveDone);
  start_reservation(betas_, beta_);
  EXPECT_EQ(start_reservation(alphas_, alpha_, {.max_missing = 1, .preempt = false}).code, kReserveFailed);
  for (const MemoryDisk& disk : disks_) EXPECT_FALSE(disk.may_write("alpha"));
}

TEST_F(RaidSet, AReturningPathIsRegistered) {
  start_with_a_path_down();
  EXPECT_EQ(monitor_reservation(alphas_, alpha_).code, kReserveDegraded) << "a probe changes nothing";
  EXPECT_EQ(monitor_reservation(alphas_, alpha_, kMending).code, kReserveDone);
  EXPECT_EQ(disks_[0].said().count(alpha_.own()), 2U);
  EXPECT_FALSE(alphas_[0]->paused());
}

TEST_F(RaidSet, SilenceIsNoAnswerButAPreemptionIs) {
  start_reservation(alphas_, alpha_);
  at(alphas_, 0).silent = {0, 1};
  EXPECT_TRUE(monitor_reservation(alphas_, alpha_).unanswered);
  disks_[1].carry_out({"beta", 0}, {ReserveOutAction::register_key, {}, beta_.own()});
  disks_[1].carry_out({"beta", 0}, {ReserveOutAction::preempt_and_abort, beta_.own(), alpha_.own()});
  EXPECT_FALSE(monitor_reservation(alphas_, alpha_).unanswered);
}

TEST_F(RaidSet, APathWithANewLoginIsRegisteredAndTheStopRemovesItsOldKey) {
  start_reservation(alphas_, alpha_);
  at(alphas_, 0).log_in_again(0);
  EXPECT_EQ(monitor_reservation(alphas_, alpha_).code, kReserveDegraded);
  EXPECT_EQ(monitor_reservation(alphas_, alpha_, kMending).code, kReserveDone);
  EXPECT_TRUE(alphas_[0]->send(0, {ReserveOutAction::change_key, alpha_.own(), alpha_.own()}));
  EXPECT_EQ(stop_reservation(alphas_, alpha_).answer.message, "");
  EXPECT_TRUE(disks_[0].registered.empty());
  EXPECT_FALSE(disks_[0].holder);
}

TEST_F(RaidSet, OneKeyForSeveralPathsNeedsNoWarningAndNoCommand) {
  at(alphas_, 0).nexus_of[1] = 0;
  start_reservation(alphas_, alpha_);
  disks_[0].log.clear();
  EXPECT_EQ(monitor_reservation(alphas_, alpha_, kMending).code, kReserveDone);
  EXPECT_THAT(disks_[0].log, testing::IsEmpty());
}

TEST_F(RaidSet, ARegistrationThatTheDiskForgotIsRepeated) {
  start_reservation(alphas_, alpha_);
  disks_[0].registered.erase({"alpha", 1});
  EXPECT_EQ(monitor_reservation(alphas_, alpha_, kMending).code, kReserveDone);
  EXPECT_TRUE(disks_[0].registered.contains({"alpha", 1}));
}

TEST_F(RaidSet, ANewPathIsRegisteredOnlyWhileThisNodeHoldsTheDisk) {
  DiskOfNode path(disks_[0], "alpha");
  path.log_in_again(0);
  EXPECT_TRUE(register_new_path(path, alpha_.own()));
  EXPECT_TRUE(disks_[0].registered.empty());
  start_reservation(alphas_, alpha_);
  EXPECT_TRUE(register_new_path(path, alpha_.own()));
  EXPECT_EQ(disks_[0].said().count(alpha_.own()), 3U);
  path.log_in_again(0);
  bool preempted = false;
  disks_[0].before_command = [&](const ReserveOut& command) {
    if (command.action == ReserveOutAction::register_key && !std::exchange(preempted, true))
      start_reservation(betas_, beta_);
  };
  EXPECT_TRUE(register_new_path(path, alpha_.own()));
  EXPECT_TRUE(preempted);
  EXPECT_FALSE(disks_[0].may_write("alpha"));
}

TEST_F(RaidSet, DoesNotStartIfFlushesWouldBeDropped) {
  at(alphas_, 2).refreshed = std::unexpected("/dev/mapper/above does not flush");
  const ReserveAnswer answer = start_reservation(alphas_, alpha_);
  EXPECT_EQ(answer.code, kReserveFailed);
  EXPECT_EQ(answer.message, "/dev/mapper/above does not flush");
}

TEST_F(RaidSet, APreemptionJustBeforeThatRegistrationStands) {
  start_with_a_path_down();
  MemoryDisk& disk = disks_[0];
  bool preempted = false;
  disk.before_command = [&](const ReserveOut& command) {
    if (command.action != ReserveOutAction::register_key || std::exchange(preempted, true)) return;
    disk.carry_out({"beta", 0}, {ReserveOutAction::register_key, {}, beta_.own()});
    disk.carry_out({"beta", 0}, {ReserveOutAction::preempt_and_abort, beta_.own(), alpha_.own()});
  };
  at(alphas_, 0).before_read = [&] { EXPECT_TRUE(!preempted || !disk.may_write("alpha") || alphas_[0]->paused()); };
  EXPECT_EQ(monitor_reservation(alphas_, alpha_, kMending).code, kReserveFailed);
  EXPECT_TRUE(preempted);
  EXPECT_FALSE(disk.may_write("alpha"));
  EXPECT_FALSE(alphas_[0]->paused());
}

TEST_F(RaidSet, ThePauseOfAKilledMonitorEndsOnlyWhenTheDiskAnswers) {
  start_reservation(alphas_, alpha_);
  ASSERT_TRUE(alphas_[0]->set_paused(true));
  at(alphas_, 0).silent = {0, 1};
  monitor_reservation(alphas_, alpha_);
  EXPECT_TRUE(alphas_[0]->paused());
  at(alphas_, 0).silent = {};
  EXPECT_EQ(monitor_reservation(alphas_, alpha_).code, kReserveDone);
  EXPECT_FALSE(alphas_[0]->paused());
}

}  // namespace
}  // namespace hapair::agent
