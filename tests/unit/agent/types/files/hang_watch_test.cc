#include "agent/types/files/hang_watch.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "agent/base/os/process_table.h"

namespace hapair::files {
namespace {

// The daemon waits as it would for another service.
class HangWatchTest : public testing::Test {
 protected:
  HangWatchTest() : daemon_(::fork()) {
    while (daemon_ == 0) ::pause();
    wait_until_it_sleeps();
  }
  void TearDown() override {
    ::kill(daemon_, SIGKILL);
    ::waitpid(daemon_, nullptr, 0);
  }

  void wait_until_it_sleeps() const {
    while (agent::task_state(daemon_).state != 'S') ::usleep(1000);
  }
  void stop_it() const {
    ::kill(daemon_, SIGSTOP);
    ::waitpid(daemon_, nullptr, WUNTRACED);
    ::usleep(100'000);  // it reports its stop just before it leaves the CPU
  }

  pid_t daemon_;
};

TEST_F(HangWatchTest, ADaemonThatWaitsForAnotherServiceIsOnlySlow) {
  EXPECT_FALSE(HangWatch(daemon_).hangs());
  EXPECT_FALSE(stays_stopped(daemon_));
}

TEST_F(HangWatchTest, AStoppedDaemonHangsUnlessItHasRunMeanwhile) {
  stop_it();
  const HangWatch watch(daemon_);
  EXPECT_TRUE(watch.hangs());
  ::kill(daemon_, SIGCONT);
  wait_until_it_sleeps();
  stop_it();
  EXPECT_FALSE(watch.hangs());
}

}  // namespace
}  // namespace hapair::files
