#include <gtest/gtest.h>

#include "agent/types/job/job_record.h"
#include "agent/types/job/job_timer.h"

namespace hapair::job {
namespace {

using namespace std::literals;

constexpr std::string_view kGolden =
    "\x48\x4a\x4f\x42\x01\x00\x00\x00\xc0\x8f\x3a\x6b\x00\x00\x00\x00"
    "\xd0\x9d\x3a\x6b\x00\x00\x00\x00\x01\x00\x00\x00\x83\xec\x88\xe6"sv;
constexpr JobRecord kRecord{.created_s = 1799000000, .succeeded_s = 1799003600, .unfinished = true};

TEST(JobRecord, KeepsItsLayout) {
  EXPECT_EQ(encode(kRecord), kGolden);
  EXPECT_EQ(decode(kGolden), kRecord);
}

TEST(JobRecord, RefusesDamagedBytes) {
  for (std::size_t i = 0; i < kGolden.size(); ++i) {
    std::string changed(kGolden);
    changed[i] ^= 1;
    EXPECT_FALSE(decode(changed)) << i;
    EXPECT_FALSE(decode(kGolden.substr(0, i))) << i;
  }
}

constexpr std::int64_t kNoon = 1799496000;  // Saturday, 2027-01-09 12:00 UTC
constexpr std::int64_t kHour = 3600;

std::pair<std::int64_t, std::int64_t> times_of(const TimerFacts& timer) {
  const Schedule schedule = schedule_after(TimedCalls(2min), timer, kNoon).value();
  return {schedule.next_s, schedule.overdue_s};
}

TEST(JobSchedule, IsOverdueAtTheSecondTimeWithItsDelays) {
  EXPECT_EQ(times_of({.calendars = {"*-*-* 01:00:00 UTC"}, .delays = {"1min", "1h 30min"}}),
            std::pair(kNoon + (13 * kHour), kNoon + (37 * kHour) + 5460));
}

TEST(JobSchedule, MergesSeveralTriggers) {
  EXPECT_EQ(times_of({.calendars = {"Sun *-*-* 01:00:00 UTC", "*-*-* 01:00:00 UTC"}, .periods = {"20h"}}),
            std::pair(kNoon + (13 * kHour), kNoon + (20 * kHour)));
}

TEST(JobSchedule, FollowsTheTimersTimeZone) {
  EXPECT_EQ(times_of({.calendars = {"*-*-* 01:00:00 Asia/Tokyo"}}).first, kNoon + (4 * kHour));
}

TEST(JobSchedule, ASingleDateIsNeverOverdue) {
  EXPECT_EQ(times_of({.calendars = {"Sun 2027-01-10 00:00:00 UTC"}}),
            std::pair(kNoon + (12 * kHour), Schedule::kNever));
}

TEST(JobSchedule, IsUnknownWhenTheTimeIsOver) {
  EXPECT_FALSE(schedule_after(TimedCalls(0ms), {.calendars = {"daily"}}, kNoon));
}

}  // namespace
}  // namespace hapair::job
