#include "agent/health/metrics/exporter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/ownership/permit.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/health/metrics/exposition.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/names.h"
#include "ccm/wire/notice.h"
#include "ccm/wire/observation.h"
#include "heartbeat/clock_watch.h"
#include "heartbeat/local_health.h"
#include "heartbeat/verdict.h"
#include "tests/unit/agent/health/metrics/example_status.h"

namespace hapair::metrics {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string text_for(const control::v1::StatusReply& status) {
  Exporter exporter;
  exporter.take(status);
  return exporter.text();
}

// What a line of the page says; nothing where there is none that begins so.
std::string value_of(const std::string& text, const std::string& series) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(series + " ")) return line.substr(series.size() + 1);
  }
  return "missing";
}

control::v1::RecordEntry record(std::uint64_t number, const char* kind, std::uint64_t decision = 0) {
  control::v1::RecordEntry entry;
  entry.set_number(number);
  entry.set_kind(kind);
  entry.set_decision(decision);
  return entry;
}

constexpr const char* kCommands = R"(hapair_decisions_total{pair="tank",node="alpha",kind="command"})";

TEST(Exporter, SaysOfAnAgentThatDoesNotAnswerOnlyThat) {
  Exporter exporter;
  exporter.take(example_status());
  EXPECT_EQ(value_of(exporter.text(), "hapair_up"), "1");
  exporter.lose();
  EXPECT_EQ(value_of(exporter.text(), "hapair_up"), "0");
  EXPECT_THAT(exporter.text(), Not(HasSubstr("hapair_pool")));
}

TEST(Exporter, ShowsOneSeriesForEachStateAndOneOfThemIsSo) {
  const std::string text = text_for(example_status());
  const auto state = [&](const char* word) {
    return value_of(text,
                    std::string(R"(hapair_pool_state{pair="tank",node="alpha",pool="pool-b",state=")") + word + "\"}");
  };
  EXPECT_EQ(state("serving"), "1");
  for (const char* other : {"elsewhere", "fencing", "failed"}) EXPECT_EQ(state(other), "0") << other;
  EXPECT_EQ(value_of(text, R"(hapair_pool_away_from_home{pair="tank",node="alpha",pool="pool-b"})"), "1");
  EXPECT_EQ(value_of(text, R"(hapair_pool_away_from_home{pair="tank",node="alpha",pool="pool-a"})"), "0");
}

TEST(Exporter, ShowsAStateThatOnlyANewerAgentKnows) {
  auto status = example_status();
  status.mutable_partner_status()->set_verdict("asleep");
  const std::string text = text_for(status);
  EXPECT_EQ(value_of(text, R"(hapair_partner_verdict{pair="tank",node="alpha",verdict="asleep"})"), "1");
  EXPECT_EQ(value_of(text, R"(hapair_partner_verdict{pair="tank",node="alpha",verdict="alive"})"), "0");
}

TEST(Exporter, ShowsARailOfWhichOneDirectionWorksAsOneWay) {
  auto status = example_status();
  status.mutable_ccm()->mutable_rails(0)->set_one_way(true);
  status.mutable_ccm()->mutable_rails(0)->set_handshake("searching");
  const std::string text = text_for(status);
  EXPECT_EQ(value_of(text, R"(hapair_rail_state{pair="tank",node="alpha",rail="ib0",state="one-way"})"), "1");
  EXPECT_EQ(value_of(text, R"(hapair_rail_state{pair="tank",node="alpha",rail="ib0",state="searching"})"), "0");
}

TEST(Exporter, HasNoSeriesOfWhatIsNotConfigured) {
  auto status = example_status();
  status.set_arbiter("none");
  status.mutable_ccm()->clear_networks();
  status.mutable_ccm()->clear_watchdog();
  status.mutable_tally()->clear_fences();
  const std::string text = text_for(status);
  for (const char* name : {"hapair_network", "hapair_mailbox", "hapair_watchdog", "hapair_fences",
                           "hapair_arbiter_troubles", "hapair_pool_lease", "lease_armed", "hapair_cluster_alerts"}) {
    EXPECT_THAT(text, Not(HasSubstr(name)));
  }
  // And of a pool that was taken away from the configuration, though an earlier hapaird took it over.
  status.mutable_pools()->RemoveLast();
  EXPECT_THAT(text_for(status), Not(HasSubstr("pool-b")));
}

TEST(Exporter, SaysOfACcmThatIsGoneNothingThatWasSoBefore) {
  auto status = example_status();
  status.mutable_ccm()->set_running(false);
  const std::string text = text_for(status);
  EXPECT_EQ(value_of(text, R"(hapair_ccm_up{pair="tank",node="alpha"})"), "0");
  EXPECT_THAT(text, Not(HasSubstr("hapair_rail")));
}

TEST(Exporter, ShowsHistogramsInSecondsEachRangeWithThoseBelow) {
  const std::string text = text_for(example_status());
  const auto bucket = [&](const char* bound) {
    return value_of(
        text,
        std::string(R"(hapair_beat_interval_seconds_bucket{pair="tank",node="alpha",channel="rail",name="ib0",le=")") +
            bound + "\"}");
  };
  EXPECT_EQ(bucket("0.001"), "1");
  EXPECT_EQ(bucket("0.01"), "3");
  EXPECT_EQ(bucket("0.1"), "4");
  EXPECT_EQ(bucket("+Inf"), "5");
  EXPECT_EQ(value_of(text, R"(hapair_beat_interval_seconds_sum{pair="tank",node="alpha",channel="rail",name="ib0"})"),
            "3.035");
}

TEST(Exporter, CountsWhatHasNotHappenedYetAsNone) {
  const std::string text = text_for(example_status());
  EXPECT_EQ(value_of(text, R"(hapair_fences_total{pair="tank",node="alpha",device="ipmi",result="failed"})"), "0");
  EXPECT_EQ(value_of(text, R"(hapair_refusals_total{pair="tank",node="alpha",reason="fence-limit"})"), "0");
  EXPECT_EQ(value_of(text, R"(hapair_permits_total{pair="tank",node="alpha",pool="pool-b",permit="fenced"})"), "1");
}

TEST(Exporter, CountsARecordThatFollowsTheStatusOnce) {
  Exporter exporter;
  exporter.take(record(101, "command", 8));  // before any status: there is nothing to go on with
  auto status = example_status();
  exporter.take(status);
  exporter.take(record(100, "command", 7));  // is in the status already
  EXPECT_EQ(value_of(exporter.text(), kCommands), "0");
  exporter.take(record(101, "command", 8));
  exporter.take(record(101, "command", 8));
  EXPECT_EQ(value_of(exporter.text(), kCommands), "1");
  status.mutable_tally()->set_last_record(101);
  (*status.mutable_tally()->mutable_decisions())["command"] = 1;
  exporter.take(status);
  EXPECT_EQ(value_of(exporter.text(), kCommands), "1");
}

TEST(Exporter, BeginsAnewWithTheNextHapaird) {
  Exporter exporter;
  exporter.take(example_status());
  exporter.take(record(101, "command", 8));
  exporter.take(record(5'000'001, "command", 9));  // of the next one, whose status has not come
  EXPECT_EQ(value_of(exporter.text(), kCommands), "1");
  auto next = example_status();
  next.mutable_tally()->clear_decisions();
  next.mutable_tally()->set_last_record(5'000'001);
  exporter.take(next);
  EXPECT_EQ(value_of(exporter.text(), kCommands), "0");
}

// A word that was added to one of these is to be a series too.
template <class Enum>
void expect_last(Enum last) {
  EXPECT_EQ(text_of(static_cast<Enum>(static_cast<int>(last) + 1)), text_of(static_cast<Enum>(250))) << text_of(last);
}

TEST(Exporter, KnowsEveryWord) {
  expect_last(agent::NodeState::maintenance);
  expect_last(agent::PoolState::failed);
  expect_last(agent::PermitKind::expired);
  expect_last(agent::ResourceState::failed);
  expect_last(agent::FenceResult::unknown);
  expect_last(agent::Inhibited::partner_maintenance);
  expect_last(heartbeat::Verdict::unreachable);
  expect_last(heartbeat::StrainCause::io);
  expect_last(heartbeat::ClockJump::suspended);
  expect_last(ccm::BootPhase::panicked);
  expect_last(ccm::HandshakeState::refused);
  expect_last(ccm::NetworkState::unsent);
  expect_last(ccm::WatchdogState::unfit);
  expect_last(ccm::BeatRefusal::truncated);
  expect_last(ccm::NoticeRefusal::forged);
}

}  // namespace
}  // namespace hapair::metrics
