#include "agent/tools/history/availability.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "agent/tools/history/availability_text.h"

namespace hapair::cli {
namespace {

using history::v1::Cause;
using history::v1::Span;
using testing::ElementsAre;
using testing::HasSubstr;

class AvailabilityTest : public testing::Test {
 protected:
  static constexpr std::size_t kAlpha = 0;
  static constexpr std::size_t kBeta = 1;

  void SetUp() override {
    nodes_[kAlpha].set_node("alpha");
    nodes_[kBeta].set_node("beta");
  }
  Span& add(std::size_t node, std::int64_t from, std::int64_t to, Span::State state, const char* owner = "") {
    Span& span = *nodes_[node].add_spans();
    span.set_pool("pool");
    span.set_from_wall_us(from);
    span.set_to_wall_us(to);
    span.set_state(state);
    span.set_owner(owner);
    return span;
  }
  Cause& down(std::size_t node, std::int64_t from, std::int64_t to, Cause::Kind kind) {
    Cause& cause = *add(node, from, to, Span::DOWN).mutable_cause();
    cause.set_kind(kind);
    return cause;
  }
  [[nodiscard]] history::v1::PoolAvailability pool(TimeRange range = {0, 100}) const {
    return availability_of(nodes_, {"pool"}, range, 100).pools(0);
  }
  [[nodiscard]] std::vector<std::string> periods() const {
    std::vector<std::string> lines;
    const auto found = pool();
    for (const auto& period : found.periods())
      lines.push_back(std::to_string(period.from_wall_us()) + " " +
                      (period.node().empty() ? period.state() : period.node()));
    return lines;
  }

  std::vector<history::v1::NodeHistory> nodes_{2};
};

TEST_F(AvailabilityTest, TimeThatNobodyObservedIsUnknown) {
  EXPECT_FALSE(pool().has_percent());
  add(kAlpha, 10, 40, Span::SERVED, "alpha");
  down(kBeta, 60, 70, Cause::UNKNOWN);
  EXPECT_THAT(periods(), ElementsAre("0 unknown", "10 alpha", "40 unknown", "60 outage", "70 unknown"));
  EXPECT_EQ(pool().percent(), 75);
  EXPECT_EQ(pool().unknown_us(), 60);
}

TEST_F(AvailabilityTest, SilenceCountsAsAnOutageOnlyBeforeATakeover) {
  add(kBeta, 0, 10, Span::SERVED, "alpha");
  add(kBeta, 10, 20, Span::DOUBTFUL);
  add(kBeta, 20, 50, Span::SERVED, "alpha");
  add(kBeta, 50, 60, Span::DOUBTFUL);
  down(kBeta, 60, 70, Cause::UNPLANNED).set_decision(7);
  add(kBeta, 70, 100, Span::SERVED, "beta");
  EXPECT_THAT(periods(), ElementsAre("0 alpha", "10 unknown", "20 alpha", "50 outage", "70 beta"));
  ASSERT_EQ(pool().outages_size(), 1);
  EXPECT_EQ(pool().outages(0).node(), "beta");
  EXPECT_EQ(pool({0, 55}).outages(0).to_wall_us(), 70);
  EXPECT_EQ(pool({0, 55}).unplanned_us(), 5);

  add(kAlpha, 0, 56, Span::SERVED, "alpha");
  EXPECT_THAT(periods(), ElementsAre("0 alpha", "56 outage", "70 beta"));
}

TEST_F(AvailabilityTest, AnOwnerThatIsStillSilentIsAnOngoingOutage) {
  add(kBeta, 0, 50, Span::SERVED, "alpha");
  add(kBeta, 50, 100, Span::DOUBTFUL).mutable_cause()->set_kind(Cause::UNPLANNED);
  EXPECT_EQ(pool().percent(), 50);
  EXPECT_TRUE(pool().outages(0).ongoing());
}

TEST_F(AvailabilityTest, OnlyAShortGapBetweenTheNodesRecordsIsPartOfAnOutage) {
  down(kAlpha, -20'000'000, -10'000'000, Cause::PLANNED);
  down(kAlpha, 10, 20, Cause::PLANNED);
  down(kBeta, 30, 40, Cause::UNKNOWN);
  EXPECT_THAT(periods(), ElementsAre("0 unknown", "10 outage", "40 unknown"));
  EXPECT_EQ(pool().planned_us(), 30);
}

TEST_F(AvailabilityTest, BothNodesViewsOfAMoveAreOneOutage) {
  down(kAlpha, 10, 20, Cause::PLANNED).set_decision(3);
  down(kBeta, 12, 30, Cause::PLANNED).set_by("anna");
  ASSERT_EQ(pool().outages_size(), 1);
  EXPECT_EQ(pool().outages(0).by(), "anna");
  EXPECT_EQ(pool().outages(0).decision(), 3U);
  EXPECT_EQ(pool().planned_us(), 20);
  EXPECT_FALSE(pool().outages(0).ongoing());
}

TEST_F(AvailabilityTest, AFailureInAPlannedOutageIsUnplannedFromThenOn) {
  down(kAlpha, 10, 100, Cause::PLANNED);
  down(kBeta, 30, 50, Cause::UNPLANNED).set_text("a resource failed to start on beta");
  EXPECT_EQ(pool().planned_us(), 20);
  EXPECT_EQ(pool().unplanned_us(), 70);
  EXPECT_TRUE(pool().outages(1).ongoing());
  EXPECT_THAT(availability_text(availability_of(nodes_, {}, {0, 100}, 100), {}),
              HasSubstr("so far  unplanned  a resource failed to start on beta"));
}

TEST_F(AvailabilityTest, TheTimesAddUpForAnySpans) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  for (int round = 0; round < 300; ++round) {
    for (auto& node : nodes_) node.clear_spans();
    for (int i = 0; i < 12; ++i) {
      const auto from = static_cast<std::int64_t>(random() % 120) - 10;
      add(random() % 2, from, from + static_cast<std::int64_t>(random() % 30), static_cast<Span::State>(random() % 3),
          "beta")
          .mutable_cause()
          ->set_kind(static_cast<Cause::Kind>(random() % 3));
    }
    const auto found = pool();
    EXPECT_EQ(
        found.served_us() + found.planned_us() + found.unplanned_us() + found.unclassified_us() + found.unknown_us(),
        100)
        << round;
    std::int64_t covered = 0;
    for (const auto& period : found.periods())
      EXPECT_EQ(std::exchange(covered, period.to_wall_us()), period.from_wall_us());
    EXPECT_EQ(covered, 100);
  }
}

}  // namespace
}  // namespace hapair::cli
