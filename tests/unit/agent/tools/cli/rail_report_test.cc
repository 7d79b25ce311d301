#include "agent/tools/cli/rails/rail_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <numeric>

namespace hapair::cli {
namespace {

using Step = ccm::HandshakeState;

std::string step_results(const Json& report) {
  std::string results;
  for (const Json& step : report["handshake"]) results += step.value("result", "") + " ";
  return results;
}

Json report_with(const RailTraffic& traffic) {
  return rail_report({.name = "r", .fabric = "iwarp", .traffic = traffic});
}

TEST(RailReport, GivesThePercentilesOfAHealthyRail) {
  RailTraffic traffic{.furthest = Step::connected, .last = Step::connected};
  traffic.round_trips_ns.resize(200);
  std::iota(traffic.round_trips_ns.rbegin(), traffic.round_trips_ns.rend(), 1);
  const Json report = report_with(traffic);
  EXPECT_TRUE(report["ok"]);
  EXPECT_EQ(step_results(report), "ok ok ok ok ");
  EXPECT_EQ(report["round_trip_ns"],
            Json({{"n", 200}, {"min", 1}, {"p50", 100}, {"p90", 180}, {"p99", 198}, {"max", 200}}));
}

TEST(RailReport, NamesTheStepThatFailed) {
  const Json absent = report_with({.last_error = ccm::FabricError::not_listening});
  EXPECT_EQ(step_results(absent), "failed not-reached not-reached not-reached ");
  EXPECT_THAT(absent["problems"][0].value("remedy", ""), testing::HasSubstr("Start ccmd on the partner"));
  const Json wrong_key = report_with({.last = Step::refused});
  EXPECT_EQ(step_results(wrong_key), "ok ok failed not-reached ");
  EXPECT_FALSE(wrong_key["ok"]);
}

TEST(RailReport, FailsARailThatLostItsConnection) {
  EXPECT_FALSE(report_with({.furthest = Step::connected, .last = Step::connected, .errors = 1})["ok"]);
}

TEST(RailReport, GivesTheRemedyForTheCallThatFailed) {
  const Json report = rail_report({.name = "r", .fabric = "verbs", .device = {{"error", "ibv_reg_mr: no memory"}}});
  EXPECT_THAT(rail_report_text(report, 120),
              testing::HasSubstr("problem     ibv_reg_mr: no memory\n  remedy      Raise the limit"));
  EXPECT_EQ(step_results(report), "not-reached not-reached not-reached not-reached ");
}

TEST(RailReport, ObjectsToThePortMapperOnlyOnAnIwarpAdapter) {
  for (const std::string transport : {"iWARP", "soft-iWARP", "RoCE"}) {
    const Json report = rail_report({.name = "r",
                                     .fabric = "verbs",
                                     .device = {{"transport", transport}},
                                     .port_mapper_runs = true,
                                     .traffic = RailTraffic{.furthest = Step::connected, .last = Step::connected}});
    EXPECT_EQ(report["ok"], transport != "iWARP");
  }
}

}  // namespace
}  // namespace hapair::cli
