#include "agent/base/os/local_state.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

TEST(ParseFullPressure, TakesTheTotalOfItsOwnLine) {
  const std::string_view text =
      "some avg10=1.00 avg60=0.00 avg300=0.00 total=12345\nfull avg10=0.12 avg60=0.00 avg300=0.00 total=678\n";
  EXPECT_EQ(parse_full_pressure(text), std::chrono::microseconds(678));
  EXPECT_EQ(parse_full_pressure("full avg10=0.00 total=9\nsome total=1\n"), std::chrono::microseconds(9));
}

TEST(ParseFullPressure, NothingWhereItIsNotThere) {
  for (const char* text : {"", "some avg10=1.00 total=5\n", "full avg10=0.00\nsome total=7\n", "full total=\n",
                           "full total=x\n", "full", "not full total=3"}) {
    EXPECT_EQ(parse_full_pressure(text), std::nullopt) << text;
  }
}

TEST(ParseProcessorTicks, AddsUpAllButGuests) {
  const auto ticks = parse_processor_ticks("cpu  10 20 30 40 50 60 70 80 900 900\ncpu0 1 1 1 1 1 1 1 1 0 0\n");
  ASSERT_TRUE(ticks);
  EXPECT_EQ(ticks->stolen, 80U);
  EXPECT_EQ(ticks->all, 360U);
}

TEST(ParseProcessorTicks, NothingOfAnotherForm) {
  for (const char* text : {"", "cpu", "cpu0 1 2 3 4 5 6 7 8\n", "cpu  1 2 3 4 5 6 7\n", "cpu  1 2 x 4 5 6 7 8\n"}) {
    EXPECT_FALSE(parse_processor_ticks(text)) << text;
  }
}

TEST(LocalState, IsReadFromThisKernelAndOnlyRises) {
  const SystemClock clock;
  const auto first = sample_local_state(clock);
  const auto second = sample_local_state(clock);
  EXPECT_GE(first.suspended, -std::chrono::milliseconds(1));
  ASSERT_TRUE(first.all_ticks && second.all_ticks);
  EXPECT_GE(*second.all_ticks, *first.all_ticks);
  if (first.memory_waits) {
    EXPECT_GE(*second.memory_waits, *first.memory_waits);
  }
}

// Each reading takes 10 us, and one of them as long as it is told.
class InterruptedClock final : public Clock {
 public:
  explicit InterruptedClock(int interrupted) : interrupted_(interrupted) {}
  [[nodiscard]] Instant now() const override { return Instant(pass()); }
  [[nodiscard]] std::int64_t wall_us() const override { return (pass() + set_) / std::chrono::microseconds(1); }
  void set(Duration by) { set_ += by; }

 private:
  Duration pass() const {
    passed_ += ++readings_ == interrupted_ ? Duration(std::chrono::seconds(3)) : std::chrono::microseconds(10);
    return passed_;
  }
  int interrupted_;
  mutable int readings_ = 0;
  mutable Duration passed_{};
  Duration set_ = std::chrono::hours(24);
};

TEST(LocalState, BeingInterruptedBetweenTwoClocksIsNoJumpOfEither) {
  for (int interrupted = 0; interrupted <= 4; ++interrupted) {
    const InterruptedClock clock(interrupted);
    EXPECT_NEAR(ms_of(wall_ahead(clock)), ms_of(std::chrono::hours(24)), 0.1) << "at reading " << interrupted;
  }
}

TEST(LocalState, ShowsAWallClockThatWasSet) {
  InterruptedClock clock(0);
  const Duration before = sample_local_state(clock).wall_ahead;
  clock.set(-std::chrono::hours(1));
  EXPECT_NEAR(ms_of(sample_local_state(clock).wall_ahead - before), -3'600'000, 0.1);
}

}  // namespace
}  // namespace hapair::agent
