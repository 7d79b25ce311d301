#include "agent/tools/render/rails_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "ccm/wire/port_channel.h"

namespace hapair::cli {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

constexpr Instant kRailsNow(seconds(1000));

ccm::CcmSelfLayout connected() {
  ccm::CcmSelfLayout self{};
  self.beat = 500;
  self.pace_us = 10'000;
  self.rail_count = 1;
  ccm::RailSelfLayout& rail = self.rails[0];
  ccm::put_name(rail.name, "ib0");
  ccm::put_name(rail.fabric, "verbs");
  ccm::put_name(rail.device, "rxe0");
  rail.handshake = static_cast<std::uint8_t>(ccm::HandshakeState::connected);
  rail.since_ns = ns_of(kRailsNow - seconds(12));
  rail.reads = 1200;
  rail.round_trip_ns = 12'300;
  rail.round_trip_min_ns = 9'800;
  rail.round_trip_mean_ns = 12'000;
  rail.round_trip_max_ns = 40'100;
  return self;
}

TEST(RailsText, TellsWhatBeatingCosts) {
  ccm::CcmSelfLayout self = connected();
  EXPECT_THAT(rails_text(self, kRailsNow, {}),
              HasSubstr("\n"
                        "heartbeats every 10 ms; their CPU cost is measured a few seconds after ccmd starts\n"));
  self.beat_cost_ppm = 19'240;
  self.beat_cost_ns = 7'000'000'000;
  EXPECT_THAT(rails_text(self, kRailsNow, {}), HasSubstr("\n"
                                                         "heartbeats every 10 ms use 1.9 % of a core\n"));
  const Json json = rails_json(self, kRailsNow);
  EXPECT_EQ(json["beats"]["core_share"].dump(), "0.01924");
  EXPECT_EQ(json["beats"]["processor_ns"].dump(), "7000000000");
}

TEST(RailsText, ShowsTheProtectionOfAReadyPortOnly) {
  ccm::CcmSelfLayout self = connected();
  self.port_count = 1;
  self.ports[0].protection = static_cast<std::uint8_t>(ccm::PortProtection::encrypted);
  EXPECT_THAT(rails_text(self, kRailsNow, {}), testing::EndsWith("  -\n"));
  self.ports[0].state = static_cast<std::uint8_t>(ccm::PortStandingState::ready);
  EXPECT_THAT(rails_text(self, kRailsNow, {}), testing::EndsWith("  encrypted\n"));
  EXPECT_EQ(rails_json(self, kRailsNow)["ports"][0]["protection"].dump(), "\"encrypted\"");
}

TEST(RailsText, IsARowForEachChannelAndALineForAllElse) {
  ccm::CcmSelfLayout self = connected();
  self.network_count = 1;
  ccm::put_name(self.networks[0].name, "lan");
  ccm::put_name(self.networks[0].address, "10.0.0.1");
  self.networks[0].pace_us = 20'000;
  self.networks[0].sent = 600;
  EXPECT_EQ(rails_text(self, kRailsNow, {}),
            "RAIL  FABRIC  DEVICE  STATE      FOR     ROUND TRIP last/min/mean/max  READS  REJECTED  ERRORS\n"
            "ib0   verbs   rxe0    connected  12.0 s  12.3 / 9.8 / 12.0 / 40.1 us   1200   0         0\n"
            "\n"
            "NETWORK  ADDRESS   STATE   ROUND TRIP last/min/mean/max  INTERVAL  SENT  RECEIVED  LOST  REJECTED\n"
            "lan      10.0.0.1  silent  -                             20 ms     600   0         0     0\n"
            "\n"
            "session: none, no contact with the partner yet\n"
            "heartbeats every 10 ms; their CPU cost is measured a few seconds after ccmd starts\n"
            "watchdog: not configured (ccm.watchdog)\n");
}

control::v1::StatusReply judging() {
  control::v1::StatusReply status;
  status.set_partner("beta");
  auto& partner = *status.mutable_partner_status();
  partner.set_verdict("alive");
  partner.set_suspicion(0.104);
  for (const char* what : {"rails", "CCM"}) {
    auto& limit = *partner.add_limits();
    limit.set_what(what);
    limit.set_limit_us(60'000);
    limit.set_why("widened");
  }
  status.mutable_local_health()->set_factor(2);
  status.mutable_local_health()->set_fact("scheduling delay of 45.0 ms");
  return status;
}

TEST(JudgementText, TellsSuspicionAndWhichLimitsAreInForceAndWhy) {
  EXPECT_EQ(judgement_text(judging(), {}),
            "\n"
            "beta: alive, suspicion 0.10\n"
            "heartbeat timeouts: rails 60.0 ms (widened), CCM 60.0 ms (widened)\n"
            "heartbeat timeouts are multiplied by 2 (up to heartbeat.ceiling_ms): scheduling delay of 45.0 ms on this "
            "node\n");
  const Json json = judgement_json(judging());
  EXPECT_EQ(json["judgement"]["limits"][0]["limit_us"].dump(), "60000");
  EXPECT_EQ(json["judgement"]["local_health"]["factor"].dump(), "2");
}

TEST(JudgementText, SaysWhyThereIsNone) {
  const OptionalStatus none = std::unexpected(std::string("hapaird does not run"));
  EXPECT_EQ(judgement_text(none, {}),
            "\n"
            "the partner's state is unavailable: hapaird does not run\n");
  EXPECT_TRUE(judgement_json(none)["judgement"].is_null());
  EXPECT_EQ(judgement_json(none)["no_judgement"], "hapaird does not run");
}

}  // namespace
}  // namespace hapair::cli
