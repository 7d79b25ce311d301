#include "agent/base/os/run_to_end.h"

#include <gtest/gtest.h>
#include <unistd.h>

namespace hapair::agent {
namespace {

TEST(RunAttached, SharesTheCallersProcessGroup) {
  EXPECT_EQ(run_attached({"cut", "-d", " ", "-f", "5", "/proc/self/stat"}, std::chrono::seconds(60)).out,
            std::to_string(::getpgrp()) + "\n");
}

TEST(RunAttached, ReportsATimeoutAndAMissingProgram) {
  EXPECT_EQ(run_attached({"sleep", "1000"}, std::chrono::milliseconds(1)).end, ProcessResult::End::timed_out);
  EXPECT_EQ(run_attached({"no-such-program"}, std::chrono::seconds(60)).end, ProcessResult::End::could_not_start);
}

TEST(ProcessRunner, EndsAProgramThatStillRunsWhenTheLoopHasFinished) {
  sd_event* loop = nullptr;
  ASSERT_GE(::sd_event_new(&loop), 0);
  {
    const SystemClock clock;
    SystemProcessRunner runner(loop, clock);
    auto running = runner.run(tool_call({"sleep", "1000"}, std::chrono::seconds(60)), [](const ProcessResult&) {});
    ::sd_event_exit(loop, 0);
    ::sd_event_loop(loop);
    running.reset();
    EXPECT_EQ(runner.lingering(), 0U);
  }
  ::sd_event_unref(loop);
}

}  // namespace
}  // namespace hapair::agent
