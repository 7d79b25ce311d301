#include "heartbeat/clock_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

namespace hapair::heartbeat {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ClockWatching : public ::testing::Test {
 protected:
  ClockWatching() {
    sample_.when = Instant(seconds(50));
    sample_.wall_ahead = hours(500'000);
    (void)watch_.take(sample_);
  }
  // One second in which the machine ran; before it ended, this happened.
  std::vector<ClockJump> second(Duration set = {}, Duration suspended = {}) {
    sample_.when += seconds(1) + suspended;
    sample_.suspended += suspended;
    sample_.wall_ahead += set;
    return watch_.take(sample_);
  }

  ClockWatch watch_;
  LocalSample sample_;
};

TEST_F(ClockWatching, counts_each_time_the_wall_clock_is_set_and_how_far_the_last_was) {
  EXPECT_THAT(second(), IsEmpty());
  EXPECT_THAT(second(hours(2)), ElementsAre(ClockJump::wall_clock_set));
  EXPECT_THAT(second(-milliseconds(130)), ElementsAre(ClockJump::wall_clock_set)) << "the least that ntpd sets";
  EXPECT_THAT(second(), IsEmpty());
  const ClockJumps& jumps = watch_.jumps(ClockJump::wall_clock_set);
  EXPECT_EQ(jumps.count, 2U);
  EXPECT_EQ(jumps.by, -milliseconds(130));
  EXPECT_EQ(jumps.seen, Instant(seconds(53)));
  EXPECT_EQ(watch_.jumps(ClockJump::suspended).count, 0U);
}

TEST_F(ClockWatching, a_clock_that_is_slewed_as_fast_as_can_be_was_not_set) {
  for (int i = 0; i < 100; ++i) EXPECT_THAT(second(milliseconds(100)), IsEmpty());
  for (int i = 0; i < 100; ++i) EXPECT_THAT(second(-milliseconds(100)), IsEmpty());
}

TEST_F(ClockWatching, a_suspension_is_counted_and_sets_no_clock) {
  EXPECT_THAT(second({}, hours(8)), ElementsAre(ClockJump::suspended));
  EXPECT_EQ(watch_.jumps(ClockJump::suspended).count, 1U);
  EXPECT_EQ(watch_.jumps(ClockJump::suspended).by, hours(8));
  EXPECT_EQ(watch_.jumps(ClockJump::wall_clock_set).count, 0U);
}

TEST_F(ClockWatching, a_clock_that_is_set_on_waking_is_told_however_long_the_machine_slept) {
  EXPECT_THAT(second(seconds(2), hours(8)), ElementsAre(ClockJump::suspended, ClockJump::wall_clock_set));
}

TEST_F(ClockWatching, says_that_no_verdict_rests_on_it) {
  EXPECT_THAT(sentence_of(ClockJump::wall_clock_set, {.count = 1, .seen = {}, .by = -seconds(90)}),
              HasSubstr("was set 90.000 s back. "));
  EXPECT_THAT(sentence_of(ClockJump::suspended, {.count = 1, .seen = {}, .by = milliseconds(1500)}),
              HasSubstr("was suspended for 1.500 s. "));
  EXPECT_THAT(sentence_of(ClockJump::wall_clock_set, {}), HasSubstr("not failure detection or takeover"));
  EXPECT_THAT(sentence_of(ClockJump::suspended, {}), HasSubstr("does not count against the partner"));
}

}  // namespace
}  // namespace hapair::heartbeat
