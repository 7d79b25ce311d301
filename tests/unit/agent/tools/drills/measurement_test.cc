#include "agent/tools/drills/measurement.h"

#include <gmock/gmock.h>

#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using cli::Json;

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kFaultNs = 50'000 * kMs;

Json record(double ms, const char* kind, const char* pool, Json fields, const char* boot = "a") {
  const auto when_ns = kFaultNs + static_cast<std::int64_t>(ms * 1e6);
  return {{"when_ns", when_ns}, {"wall_us", when_ns / 1000},
          {"boot_id", boot},    {"severity", "info"},
          {"kind", kind},       {"pool", pool},
          {"text", kind},       {"fields", std::move(fields)}};
}

TEST_F(APairForDrills, ACleanShutdownIsNoPowerCut) {
  Seen seen{.fault_ns = kFaultNs, .here = Json::array(), .there = Json::array(), .partner = {}, .tries = {}};
  const auto shut_down = [&](const char* fault) {
    return measure(*fault_named(fault), configured(), seen).at("figures").value("shut_down", false);
  };
  seen.here = Json::array({record(3000, "verdict", "", {{"verdict", "unreachable"}})});
  EXPECT_FALSE(shut_down("power-off"));
  seen.here.push_back(record(100, "verdict", "", {{"verdict", "leaving"}}));
  EXPECT_TRUE(shut_down("power-off"));
  EXPECT_FALSE(shut_down("reboot"));
}

TEST_F(APairForDrills, IsMeasuredFromTheFaultToThePoolsReturn) {
  Seen seen{.fault_ns = kFaultNs,
            .protected_ns = kFaultNs + 9000 * kMs,
            .here = Json::array(),
            .there = Json::array(),
            .partner = {},
            .tries = {}};
  seen.here = Json::array(
      {record(30, "evidence", "", Json::object()), record(42, "verdict", "", {{"verdict", "unreachable"}}),
       record(70, "claim-durable", "pool-b", Json::object()), record(71, "fence-started", "", Json::object()),
       record(171, "fence-confirmed", "", {{"device", "power"}}),
       record(172, "permit", "pool-b", {{"permit", "fenced"}}),
       record(272, "resource-started", "pool-b", {{"resource", "fs"}, {"took_ms", "90.0"}}),
       record(300, "pool-serving", "pool-b", {{"permit", "fenced"}})});
  // The partner has booted: its clock began anew 7 s after the fault, and its wall clock is an hour ahead.
  Json home = record(0, "pool-serving", "pool-b", {{"permit", "released"}}, "b");
  home["when_ns"] = 1000 * kMs;
  home["wall_us"] = (kFaultNs + 8000 * kMs) / 1000 + 3'600'000'000;
  seen.there.push_back(home);
  seen.partner = {.boot_id = "a", .ahead_ns = 0, .wall_ahead_ns = 3'600'000 * kMs, .uncertain_ns = 0};
  for (int ms = -20; ms < 500; ms += 10) {
    seen.tries.push_back({.at_ns = kFaultNs + ms * kMs, .took_ns = kMs, .ok = ms < 0 || ms >= 320});
  }
  const Json measured = measure(*fault_named("power-off"), configured(), seen);
  const Json& figures = measured.at("figures");
  EXPECT_EQ(figures.at("evidence_ms"), 30.0);
  EXPECT_EQ(figures.at("verdict"), "unreachable");
  EXPECT_EQ(figures.at("verdict_ms"), 42.0);
  EXPECT_EQ(figures.at("fence_ms"), 100.0);
  ASSERT_EQ(figures.at("pools").size(), 1U);
  EXPECT_EQ(figures.at("pools")[0].at("served_ms"), 300.0);
  EXPECT_EQ(figures.at("pools")[0].at("home_again_ms"), 8000.0);
  EXPECT_EQ(figures.at("outage_ms"), 330.0) << "from the end of the last answer to the end of the next";
  EXPECT_EQ(figures.at("tries_lost"), 32);
  EXPECT_EQ(figures.at("protected_again_ms"), 9000.0);
  EXPECT_EQ(measured.at("outages").size(), 1U);
}

TEST_F(APairForDrills, OverlooksOnlyABriefSilence) {
  for (const auto& [back_ms, verdict] : {std::pair(180, "alive"), std::pair(2000, "hung")}) {
    Seen seen{.fault_ns = kFaultNs, .here = Json::array(), .there = Json::array(), .partner = {}, .tries = {}};
    seen.here = Json::array(
        {record(100, "verdict", "", {{"verdict", "hung"}}), record(back_ms, "verdict", "", {{"verdict", "alive"}})});
    EXPECT_EQ(measure(*fault_named("planned"), configured(), seen).at("figures").at("verdict"), verdict);
  }
}

TEST_F(APairForDrills, TellsOfAClientWhatTheFaultDidToItAndNothingElse) {
  Seen seen{.fault_ns = kFaultNs, .here = Json::array(), .there = Json::array(), .partner = {}, .tries = {}};
  const auto figures = [&](auto ok) {
    seen.tries.clear();
    for (int ms = -100; ms < 500; ms += 10) {
      seen.tries.push_back({.at_ns = kFaultNs + ms * kMs, .took_ns = ms == 400 ? 30 * kMs : kMs, .ok = ok(ms)});
    }
    return measure(*fault_named("power-off"), configured(), seen).at("figures");
  };
  const Json lost_before = figures([](int ms) { return ms != -50 && (ms < 0 || ms >= 320); });
  EXPECT_EQ(lost_before.at("outage_ms"), 330.0);
  EXPECT_EQ(lost_before.at("tries_late"), 1);
  EXPECT_EQ(figures([](int) { return true; }).at("outage_ms"), 0);
  EXPECT_FALSE(figures([](int ms) { return ms < 0; }).contains("outage_ms")) << "it had no end";
}

TEST_F(APairForDrills, TakesNoLastSignOfLifeForEvidenceOfADeath) {
  const Seen seen{
      .fault_ns = kFaultNs,
      .here = Json::array({record(1, "evidence", "", Json::object()), record(42, "evidence", "", Json::object()),
                           record(42, "verdict", "", {{"verdict", "unreachable"}})}),
      .there = Json::array(),
      .partner = {},
      .tries = {}};
  EXPECT_EQ(measure(*fault_named("power-off"), configured(), seen).at("figures").at("evidence_ms"), 42.0);
}

TEST_F(APairForDrills, IsFoundAliveWhereNoVerdictChanged) {
  const Seen seen{.fault_ns = kFaultNs,
                  .here = Json::array({record(-5000, "verdict", "", {{"verdict", "hung"}})}),
                  .there = Json::array(),
                  .partner = {},
                  .tries = {}};
  const Json measured = measure(*fault_named("planned"), configured(), seen);
  EXPECT_EQ(measured.at("figures").at("verdict"), "alive");
  EXPECT_FALSE(measured.at("figures").contains("outage_ms")) << "nobody looked";
}

}  // namespace
}  // namespace hapair::drills
