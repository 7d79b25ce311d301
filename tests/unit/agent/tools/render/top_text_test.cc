#include "agent/tools/render/top_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/core.h>

namespace hapair::cli {
namespace {

using testing::ElementsAre;

constexpr std::int64_t kTopSecond = 1'000'000'000;

TopView top_takeover() {
  TopView view;
  auto& status = view.status;
  status.set_pair("demo");
  status.set_node("alpha");
  status.set_partner("beta");
  status.set_state("taking-over");
  status.set_now_ns(100 * kTopSecond);
  auto& partner = *status.mutable_partner_status();
  partner.set_verdict("unreachable");
  partner.set_since_ns(99 * kTopSecond);
  partner.set_suspicion(3.5);
  auto& evidence = *partner.add_because();
  evidence.set_channel("rail");
  evidence.set_fact("no answer for 40 ms");
  auto& pool = *status.add_pools();
  pool.set_name("pool-b");
  pool.set_home("beta");
  pool.set_owner("beta");
  pool.set_epoch(7);
  pool.set_state("fencing");
  pool.set_since_ns(99 * kTopSecond);
  pool.set_reason("the claim is durable");
  auto& rail = *status.mutable_ccm()->add_rails();
  rail.set_name("ib0");
  rail.set_handshake("searching");
  rail.set_last_error("timeout");
  auto& network = *status.mutable_ccm()->add_networks();
  network.set_name("lan");
  network.set_state("beats");
  network.set_round_trip_ns(42'000);
  network.set_round_trip_mean_ns(40'000);
  for (int i = 0; i < 40; ++i) {
    auto& record = *view.records.add_records();
    record.set_wall_us(i * 1'000'000);
    record.set_severity(i == 39 ? "error" : "notice");
    record.set_text(fmt::format("record\n{}", i));
  }
  return view;
}

TEST(TopText, FillsTheScreenWithTheNewestRecords) {
  EXPECT_THAT(top_lines(top_takeover(), 15, {}),
              ElementsAre("alpha: taking-over   (pair demo; press q to quit)",
                          "beta: unreachable for 1.0 s, suspicion [##########] 3.50", "  rail: no answer for 40 ms", "",
                          "POOL    HOME  OWNER  EPOCH  STATE    FOR",
                          "pool-b  beta  beta   7      fencing  1.0 s  the claim is durable", "",
                          "RAIL OR NETWORK  STATE      ROUND TRIP",
                          "ib0              searching  -                       timeout",
                          "lan              beats      42.0 us (mean 40.0 us)", "", "EVENTS, newest last (UTC)",
                          "00:00:37.000  record 37", "00:00:38.000  record 38", "00:00:39.000  error: record 39"));
}

TEST(TopText, NeverHasMoreThanTheScreen) {
  for (std::size_t rows = 1; rows < 60; ++rows) {
    for (const std::size_t columns : {1U, 20U, 80U, 200U}) {
      for (const bool colour : {false, true}) {
        const auto lines = top_lines(top_takeover(), rows, {.colour = colour, .width = columns});
        EXPECT_LE(lines.size(), rows);
        for (const std::string& line : lines) EXPECT_LE(columns_of(line), columns) << line;
      }
    }
  }
}

TEST(TopText, SaysThatWhatItShowsIsOld) {
  TopView view = top_takeover();
  view.problem = "hapaird is not running on this node";
  EXPECT_EQ(top_lines(view, 24, {})[1], "out of date: hapaird is not running on this node");
}

TEST(AColouredText, IsCutByWhatIsSeenAndItsColourEnds) {
  const std::string red = toned("serving", Tone::bad, {.colour = true});
  EXPECT_EQ(columns_of(red), 7U);
  EXPECT_EQ(cut_to(red, 3), "\x1b[1;31mser\x1b[0m");
  EXPECT_EQ(cut_to("\u00e4\u00f6\u00fc", 2), "\u00e4\u00f6");
}

TEST(Colour, IsForTerminalsThatCanShowItAndNobodyWhoForbidsIt) {
  EXPECT_TRUE(shows_colour("xterm", nullptr));
  EXPECT_TRUE(shows_colour("xterm", ""));
  EXPECT_FALSE(shows_colour("xterm", "1"));
  for (const char* term : {static_cast<const char*>(nullptr), "", "dumb"}) EXPECT_FALSE(shows_colour(term, nullptr));
}

}  // namespace
}  // namespace hapair::cli
