#include "tests/unit/agent/core/partner_rig.h"

namespace hapair::agent {
namespace {

using Tracking = PartnerRig;
using News = PartnerStatus::News;

TEST_F(Tracking, IgnoresAStatusThatArrivesLate) {
  EXPECT_EQ(publish(), News::restarted);
  EXPECT_EQ(publish(), News::updated);
  serial_ = 3;
  EXPECT_EQ(publish(), News::ignored);
}

TEST_F(Tracking, AFenceSetsTheStatusAsideUntilThePartnerAnswers) {
  publish();
  partner_.prove_down();
  EXPECT_EQ(publish(), News::ignored);
  verdict(Verdict::hung);
  EXPECT_TRUE(partner_.proven_down());
  EXPECT_EQ(partner_.status().earlier_epoch(0), Epoch(3));
  verdict(Verdict::alive);
  EXPECT_FALSE(partner_.proven_down());
  EXPECT_EQ(partner_.view().value().serial, serial_);
}

TEST_F(Tracking, OnlySomeVerdictsEverAllowATakeover) {
  config_.policy.takeover_hold = milliseconds(25);
  verdict(Verdict::unreachable);
  EXPECT_EQ(partner_.down_at(), now_ + milliseconds(25));
  for (const Verdict each : {Verdict::alive, Verdict::rebooted, Verdict::interconnect_lost, Verdict::unknown}) {
    verdict(each);
    EXPECT_FALSE(partner_.down_at());
  }
}

TEST_F(Tracking, AnOperatorsConfirmationEndsWithTheVerdict) {
  verdict(Verdict::unreachable);
  partner_.confirm_down("root");
  EXPECT_TRUE(partner_.confirmed_down());
  verdict(Verdict::hung);
  verdict(Verdict::unreachable);
  EXPECT_FALSE(partner_.confirmed_down());
}

TEST_F(Tracking, SilenceAfterTheLocalCcmdWasGoneCountsOnlyLater) {
  for (const Verdict each : {Verdict::alive, Verdict::unknown, Verdict::unreachable}) verdict(each);
  EXPECT_TRUE(partner_.runs(now_));
  EXPECT_FALSE(partner_.runs(now_ + config_.policy.beats_end));
}

TEST_F(Tracking, OverADiskItRespondsOnlyIfItHearsThisNode) {
  verdict(Verdict::interconnect_lost);
  partner_.on_heard(true, "disk");
  EXPECT_EQ(partner_.one_way(), msg::OneWay::deaf);
  EXPECT_FALSE(partner_.responds());
  publish();
  EXPECT_TRUE(partner_.responds());
}

}  // namespace
}  // namespace hapair::agent
