#include "agent/history/near_misses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hapair::history {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

// A link with a heartbeat every 20 ms, which is polled every second.
class NearMissTest : public testing::Test {
 protected:
  void SetUp() override { run(10s, 200us); }

  // Without a round trip, the link is silent.
  void run(Duration time, std::optional<Duration> trip) {
    for (const Instant end = now_ + time; now_ < end;) {
      now_ += 20ms;
      if (trip) meter_.heard(now_, *trip);
      if (now_.time_since_epoch() % 1s != Duration{}) continue;
      for (const NearMiss& miss : misses_.take(now_, meter_.take(now_), context_))
        logged_.push_back(near_miss_text("rail main", miss, context_.timeout));
    }
  }
  void drop(Duration time, Duration then = 5s) {
    run(time, std::nullopt);
    run(then, 200us);
  }

  Instant now_ = Instant() + 1h;
  LinkContext context_{.timeout = 4s, .interval = 20ms};
  LinkMeter meter_;
  NearMisses misses_;
  std::vector<std::string> logged_;
};

TEST_F(NearMissTest, LogsSilenceFromAQuarterOfTheTimeout) {
  drop(900ms);
  EXPECT_THAT(logged_, IsEmpty());
  drop(3s);
  EXPECT_THAT(logged_, ElementsAre(HasSubstr("rail main was silent for 3.0 s")));
}

TEST_F(NearMissTest, LogsASlowLinkOnceWithItsLength) {
  run(2s, 200ms);
  run(5s, 200us);
  EXPECT_THAT(logged_, IsEmpty());
  run(9s, 200ms);
  run(5s, 200us);
  EXPECT_THAT(logged_,
              ElementsAre("rail main was slow for 9 s: a round trip took up to 200 ms, and usually takes 0.20 ms"));
}

TEST_F(NearMissTest, ALinkThatStaysSlowIsLoggedOnce) {
  run(1h, 50ms);
  EXPECT_THAT(logged_, SizeIs(1));
}

TEST_F(NearMissTest, IgnoresASilenceThatARebootExplains) {
  drop(30s, 1s);
  context_.excused_until = now_;
  run(5s, 200us);
  EXPECT_THAT(logged_, IsEmpty());
}

TEST_F(NearMissTest, IgnoresAGapInWhichNobodyListened) {
  now_ += 3s;
  meter_.interrupt();
  run(5s, 200us);
  EXPECT_THAT(logged_, IsEmpty());
}

TEST_F(NearMissTest, AFlappingLinkDoesNotFloodTheLog) {
  for (int i = 0; i < 600; ++i) drop(2s, 4s);
  EXPECT_THAT(logged_, SizeIs(10));
  EXPECT_THAT(logged_.back(), HasSubstr("Earlier near misses that were not logged: 99"));
}

TEST_F(NearMissTest, ThreeSeriousOnesWarnUntilTheLinkIsQuiet) {
  for (int i = 0; i < 5; ++i) drop(1500ms, 1min);
  drop(2s, 1min);
  drop(2s, 1min);
  EXPECT_EQ(misses_.repeated(now_), 0);
  drop(2s, 14min);
  EXPECT_EQ(misses_.repeated(now_), 3);
  run(2min, 200us);
  EXPECT_EQ(misses_.repeated(now_), 0);
}

TEST(LinkMeterTest, ReportsASilenceWhileItLasts) {
  LinkMeter meter;
  meter.heard(Instant() + 1s, 100us);
  meter.heard(Instant() + 1020ms, 300us);
  const LinkReading first = meter.take(Instant() + 2s);
  EXPECT_EQ(first.trips, 2U);
  EXPECT_EQ(first.longest_trip, 300us);
  EXPECT_EQ(first.silence, 980ms);
  EXPECT_EQ(meter.take(Instant() + 3s).silence, 1980ms);
}

}  // namespace
}  // namespace hapair::history
