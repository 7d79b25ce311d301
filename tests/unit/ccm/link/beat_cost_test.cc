#include "ccm/link/beat_cost.h"

#include <gtest/gtest.h>

#include <chrono>

namespace hapair::ccm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(BeatCost, IsTheShareOfACoreSinceTheLookBefore) {
  BeatCost cost;
  const Instant start(seconds(100));
  ASSERT_TRUE(cost.due(start));
  cost.take(start, milliseconds(40));
  EXPECT_EQ(cost.share_ppm(), 0U) << "what it took to start is no share of anything";
  EXPECT_FALSE(cost.due(start + seconds(4)));
  ASSERT_TRUE(cost.due(start + seconds(5)));
  cost.take(start + seconds(5), milliseconds(40 + 95));
  EXPECT_EQ(cost.share_ppm(), 19'000U);
  cost.take(start + seconds(10), milliseconds(40 + 95 + 5));
  EXPECT_EQ(cost.share_ppm(), 1'000U) << "not since the start";
  EXPECT_EQ(cost.used(), milliseconds(140));
}

TEST(BeatCost, IsAWholeCoreAtTheMost) {
  BeatCost cost;
  cost.take(Instant(seconds(1)), {});
  cost.take(Instant(seconds(2)), seconds(3));
  EXPECT_EQ(cost.share_ppm(), 1'000'000U);
  cost.take(Instant(seconds(2)), seconds(4));
  EXPECT_EQ(cost.share_ppm(), 1'000'000U) << "no time has passed";
}

TEST(BeatCost, RisesWhileTheThreadWorks) {
  const Duration before = own_processor_time();
  Duration now = before;
  for (int i = 0; i < 10'000'000 && now <= before; ++i) now = own_processor_time();  // which is work
  EXPECT_GT(now, before);
}

}  // namespace
}  // namespace hapair::ccm
