#include "agent/daemon/resources/node_activity.h"

#include <gtest/gtest.h>

#include <chrono>

namespace hapair::agent {
namespace {

constexpr Duration kWatched = std::chrono::seconds(20);

bool disk_is_slow(const DiskActivity& before, const DiskActivity& after) {
  return may_be_slow({{{"sda", before}}, {{1, {}}}}, {{{"sda", after}}, {{1, {}}}}, kWatched);
}

bool process_is_slow(char state, std::uint64_t cpu_ticks, bool of_a_pool) {
  return may_be_slow({{}, {{7, {{state, 7, 0}, of_a_pool}}}}, {{}, {{7, {{state, 7, cpu_ticks}, of_a_pool}}}},
                     kWatched);
}

TEST(NodeActivity, CountsReadsWritesDiscardsAndFlushes) {
  const DiskActivity disk = parse_disk_stats("   8  0 sda 1 0 8 5 20 0 160 50 3 70 90 300 0 9 2 4000 33\n").at("sda");
  EXPECT_EQ(disk.completed, 4321U);
  EXPECT_EQ(disk.in_flight, 3U);
  EXPECT_EQ(disk.busy_ms, 70U);
  EXPECT_EQ(disk.requests_ms, 90U);
}

TEST(NodeActivity, ADiskIsSlowOnlyIfItsRequestsAre) {
  EXPECT_FALSE(disk_is_slow({}, {}));
  EXPECT_FALSE(disk_is_slow({.in_flight = 30}, {90'000, 30, 20'000, 600'000})) << "busy, but quick";
  EXPECT_TRUE(disk_is_slow({}, {10, 0, 19'000, 19'000})) << "two seconds for each request";
  EXPECT_TRUE(disk_is_slow({.in_flight = 1}, {.in_flight = 1})) << "no request completes";
  EXPECT_TRUE(disk_is_slow({.in_flight = 1}, {500, 1, 20'000, 800})) << "a write hangs while reads complete";
}

TEST(NodeActivity, AProcessIsSlowIfItWaitsInTheKernelOrAPoolWantsTheCpu) {
  EXPECT_FALSE(process_is_slow('T', 0, true));
  EXPECT_FALSE(process_is_slow('S', 20, true));
  EXPECT_FALSE(process_is_slow('R', 2000, false));
  EXPECT_TRUE(process_is_slow('D', 0, false));
  EXPECT_TRUE(process_is_slow('R', 0, true));
  EXPECT_TRUE(process_is_slow('S', 1000, true));
}

TEST(NodeActivity, UnknownCountsAsSlow) { EXPECT_TRUE(may_be_slow({}, {}, kWatched)); }

}  // namespace
}  // namespace hapair::agent
