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
  prove(ProofSource::fence);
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

TEST_F(Tracking, AProofLastsThroughABootAndEndsWithASignOfLife) {
  for (const Verdict life : {Verdict::alive, Verdict::agent_hung, Verdict::interconnect_lost, Verdict::leaving}) {
    verdict(Verdict::unreachable);
    prove(ProofSource::operator_);
    for (const Verdict each : {Verdict::unknown, Verdict::rebooted, Verdict::unreachable}) verdict(each);
    EXPECT_TRUE(partner_.proven_down());
    verdict(life);
    EXPECT_FALSE(partner_.proven_down());
  }
}

TEST_F(Tracking, EvidenceFromBeforeThePartnersReturnIsNoProof) {
  const Instant began = now_;
  advance(seconds(1));
  partner_.proof().on_return(now_);
  partner_.prove_down({ProofSource::fence, ProofScope::node, now_}, began);
  EXPECT_FALSE(partner_.proven_down());
}

TEST_F(Tracking, ANewBootIsAProofOnlyBeforeItsStorageStarts) {
  using ccm::BootPhase;
  publish();
  verdict(Verdict::rebooted);
  sight(7, BootPhase::early);
  partner_.update(now_);
  EXPECT_FALSE(partner_.proven_down());
  for (std::size_t i = 0; i < ccm::kBootPhases; ++i) {
    const auto phase = static_cast<BootPhase>(i);
    partner_.proof().drop();
    sight(8, phase);
    partner_.update(now_);
    EXPECT_EQ(partner_.proven_down(), phase == BootPhase::early || phase == BootPhase::root ||
                                          phase == BootPhase::awaiting_giveback || phase == BootPhase::panicked);
  }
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
