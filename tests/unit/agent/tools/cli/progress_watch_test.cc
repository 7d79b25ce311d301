#include "agent/tools/cli/commands/progress_watch.h"

#include <gtest/gtest.h>

#include <functional>

namespace hapair::cli {
namespace {

using std::chrono::seconds;

// Returns the second in which the wait ends, or -1 if it lasts a day.
int end_of_wait(const std::function<void(int, control::v1::PoolStatus&)>& describe) {
  ProgressWatch watch{Instant()};
  for (int second = 0; second < 86'400; ++second) {
    control::v1::StatusReply status;
    describe(second, *status.add_pools());
    if (!watch.keep_waiting(Instant() + seconds(second), status)) return second;
  }
  return -1;
}

TEST(ProgressWatch, EndsWhenNothingMoves) {
  EXPECT_EQ(end_of_wait([](int, auto& pool) { pool.set_state("elsewhere"); }), 21);
}

TEST(ProgressWatch, EndsWhileAClaimWaitsForEver) {
  EXPECT_EQ(end_of_wait([](int, auto& pool) { pool.set_state("fencing"); }), 601);
}

TEST(ProgressWatch, EndsWhileAStartIsRetriedForEver) {
  EXPECT_EQ(end_of_wait([](int second, auto& pool) {
              pool.set_state(second % 10 < 5 ? "starting" : "stopping");
              pool.add_resources()->set_busy(second % 10 < 5 ? "start" : "stop");
            }),
            610);
}

TEST(ProgressWatch, WaitsForOneLongAction) {
  EXPECT_EQ(end_of_wait([](int second, auto& pool) {
              pool.set_state(second < 3600 ? "starting" : "elsewhere");
              pool.add_resources()->set_busy(second < 3600 ? "start" : "");
            }),
            3620);
}

}  // namespace
}  // namespace hapair::cli
