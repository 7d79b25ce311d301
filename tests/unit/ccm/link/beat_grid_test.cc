#include "ccm/link/beat_grid.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace hapair::ccm {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr Duration kPace = milliseconds(10);
constexpr Instant kBegin{std::chrono::seconds(100)};
constexpr bool kLeads = true;
constexpr bool kFollows = false;

TEST(BeatGrid, BeatsOncePerPaceOnAbsoluteTimes) {
  BeatGrid grid(kBegin, kPace, kFollows);
  EXPECT_TRUE(grid.take(kBegin));
  EXPECT_FALSE(grid.take(kBegin));
  EXPECT_EQ(grid.next(), kBegin + kPace);
  EXPECT_TRUE(grid.take(kBegin + milliseconds(12)));
  EXPECT_EQ(grid.late(), milliseconds(2));
  EXPECT_EQ(grid.next(), kBegin + 2 * kPace) << "a late beat moves no other";
}

TEST(BeatGrid, MissedBeatsAreNotMadeUpFor) {
  BeatGrid grid(kBegin, kPace, kFollows);
  ASSERT_TRUE(grid.take(kBegin));
  const Instant after_a_pause = kBegin + milliseconds(55);
  EXPECT_TRUE(grid.take(after_a_pause));
  EXPECT_EQ(grid.late(), milliseconds(45));
  EXPECT_FALSE(grid.take(after_a_pause));
  EXPECT_EQ(grid.next(), after_a_pause + kPace);
}

TEST(BeatGrid, ANearBeatComesWithThePartnersLookAndIsNotLate) {
  BeatGrid grid(kBegin, kPace, kFollows);
  const Instant look = kBegin - milliseconds(2);
  grid.partner_polls(look);
  EXPECT_TRUE(grid.take(look));
  EXPECT_EQ(grid.late(), Duration{});
  EXPECT_GT(grid.next(), look + kPace) << "the partner's next look comes first";
}

TEST(BeatGrid, AFarBeatStaysWhereItIs) {
  BeatGrid grid(kBegin, kPace, kFollows);
  ASSERT_TRUE(grid.take(kBegin));
  grid.partner_polls(kBegin + milliseconds(3));
  EXPECT_FALSE(grid.take(kBegin + milliseconds(3)));
  EXPECT_EQ(grid.next(), kBegin + kPace);
}

TEST(BeatGrid, WithoutItsPartnerItKeepsItsPace) {
  BeatGrid grid(kBegin, kPace, kFollows);
  grid.partner_polls(kBegin - milliseconds(1));
  ASSERT_TRUE(grid.take(kBegin - milliseconds(1)));
  const Instant first = grid.next();
  ASSERT_TRUE(grid.take(first));
  EXPECT_EQ(grid.next(), first + kPace);
}

TEST(BeatGrid, WhoeverLooksWithoutEndHardlySpeedsItUp) {
  BeatGrid grid(kBegin, kPace, kFollows);
  int beats = 0;
  for (Instant now = kBegin; now < kBegin + 100 * kPace; now += microseconds(10)) {
    grid.partner_polls(now);
    beats += grid.take(now) ? 1 : 0;
  }
  EXPECT_GE(beats, 100);
  EXPECT_LE(beats, 134);
}

TEST(BeatGrid, WhoLeadsKeepsItsGrid) {
  BeatGrid grid(kBegin, kPace, kLeads);
  grid.partner_polls(kBegin - milliseconds(1));
  EXPECT_EQ(grid.next(), kBegin);
}

TEST(BeatGrid, WhoLeadsIsInStepWithAPartnerThatLooksRightAfterItsBeats) {
  BeatGrid grid(kBegin, kPace, kLeads);
  ASSERT_TRUE(grid.take(kBegin));
  EXPECT_FALSE(grid.in_step());
  grid.partner_polled(kBegin + microseconds(700));
  EXPECT_TRUE(grid.in_step()) << "it was heard at once";
  ASSERT_TRUE(grid.take(kBegin + kPace));
  EXPECT_TRUE(grid.in_step()) << "so nothing of it waits for this beat";
  ASSERT_TRUE(grid.take(kBegin + 2 * kPace));
  EXPECT_FALSE(grid.in_step()) << "but for this one, or it is late, or gone";
  grid.partner_polled(kBegin + kPace + microseconds(700));
  EXPECT_TRUE(grid.in_step());
  grid.partner_polled(kBegin + 5 * kPace / 2);
  EXPECT_FALSE(grid.in_step()) << "it has a time of its own";
}

TEST(BeatGrid, WhoFollowsIsInStepWithAPartnerThatLookedRightBeforeItsBeat) {
  BeatGrid grid(kBegin, kPace, kFollows);
  ASSERT_TRUE(grid.take(kBegin));
  grid.partner_polled(kBegin - microseconds(600));
  EXPECT_TRUE(grid.in_step());
  ASSERT_TRUE(grid.take(grid.next()));
  EXPECT_FALSE(grid.in_step()) << "it may be late, or gone";
}

// As a clock that was set may tell it.
TEST(BeatGrid, NoLookMovesABeatFar) {
  for (const Duration off : {-std::chrono::hours(1), std::chrono::hours(1)}) {
    BeatGrid grid(kBegin, kPace, kFollows);
    ASSERT_TRUE(grid.take(kBegin));
    grid.partner_polled(kBegin + off);
    EXPECT_GE(grid.next(), kBegin + 3 * kPace / 4);
    EXPECT_LE(grid.next(), kBegin + 2 * kPace);
  }
}

// Each looks when it beats, the look arrives a little later. Whatever the phase, they come to beat in step; `rest`: who
// is in step is not woken, and finds the look at its next beat.
TEST(BeatGrid, TwoThatLookAtEachOtherComeToBeatInStep) {
  constexpr Duration kWay = microseconds(60);
  for (const bool rest : {false, true}) {
    for (int phase_us = 0; phase_us < 10'000; phase_us += 250) {
      std::vector<BeatGrid> grids{BeatGrid(kBegin, kPace, kLeads),
                                  BeatGrid(kBegin + microseconds(phase_us), kPace, kFollows)};
      std::vector<std::vector<Instant>> beats(2);
      std::vector<std::optional<Instant>> looks(2);
      for (Instant now = kBegin; now < kBegin + 300 * kPace; now += microseconds(10)) {
        for (std::size_t n : {0U, 1U}) {
          if (!beats[1 - n].empty() && now == beats[1 - n].back() + kWay) looks[n] = now;
          const bool wakes = looks[n] && !(rest && grids[n].in_step());
          if (wakes) grids[n].partner_polls(now);
          const bool beaten = grids[n].take(now);
          if (beaten) beats[n].push_back(now);
          if ((wakes || beaten) && looks[n]) grids[n].partner_polled(*std::exchange(looks[n], std::nullopt));
        }
      }
      const Duration behind = beats[1].back() - beats[0].back();
      EXPECT_GE(behind, kWay) << "begun " << phase_us << " us apart";
      EXPECT_LE(behind, kPace / 4) << "begun " << phase_us << " us apart";
      for (const auto& one : beats)
        EXPECT_NEAR(static_cast<double>(one.size()), 300, 3) << "begun " << phase_us << " us apart";
    }
  }
}

}  // namespace
}  // namespace hapair::ccm
