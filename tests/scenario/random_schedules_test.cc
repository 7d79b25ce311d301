// Random schedules (schedule.h) under all checkers, without the hours of quiet, which the simulator's own runs have.
//
// HAPAIR_SEED=N runs the schedule of one seed and tells what happened, as build/dev/tests/sim --no-quiet N does;
// HAPAIR_SCHEDULES=N is how many are run.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <set>
#include <string>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

TEST(RandomSchedules, never_break_a_promise_and_end_well) {
  const std::uint64_t only = number_from("HAPAIR_SEED", 0);
  const std::uint64_t first = only != 0 ? only : 1;
  const std::uint64_t count = only != 0 ? 1 : number_from("HAPAIR_SCHEDULES", 300);
  fmt::print("seeds {} to {}\n", first, first + count - 1);
  int failures = 0;
  for (std::uint64_t seed = first; seed < first + count && failures < 5; ++seed) {
    Schedule schedule(without_quiet(draw_plan(seed)));
    schedule.run();
    if (only != 0) {
      for (const Told& told : schedule.world().told()) {
        fmt::print("{:>10.1f} {}: {}: {}\n", ms_of(told.record.when - Instant(seconds(1000))),
                   schedule.world().name(told.node), told.record.kind, told.record.text);
      }
    }
    if (schedule.world().violations().empty()) continue;
    ++failures;
    ADD_FAILURE() << "HAPAIR_SEED=" << seed << "\n" << schedule.story() << schedule.world().violations().front();
  }
}

// A configuration that is refused for an accidental reason would silently leave a feature out.
TEST(CombinedSeeds, DrawEveryFeature) {
  std::set<std::string> drawn;
  for (std::uint64_t seed = kFirstCombinedSeed; seed < kFirstCombinedSeed + 300; ++seed) {
    const Plan plan = draw_plan(seed);
    drawn.insert(plan.features.begin(), plan.features.end());
  }
  const std::set<std::string> all{"storage=plain",
                                  "storage=reserved",
                                  "storage=drbd",
                                  "arbiter=none",
                                  "arbiter=mailbox",
                                  "arbiter=corosync",
                                  "devices=none",
                                  "devices=bmc",
                                  "devices=two-outlets",
                                  "devices=bmc-then-outlets",
                                  "devices=poison-then-bmc",
                                  "devices=bmc-then-disks",
                                  "action=off",
                                  "action=cycle",
                                  "action=reboot",
                                  "watchdog",
                                  "mailbox-disk",
                                  "network",
                                  "wrong-power-device",
                                  "dead-watchdog",
                                  "packet-gate"};
  EXPECT_EQ(drawn, all);
}

}  // namespace
}  // namespace hapair::world
