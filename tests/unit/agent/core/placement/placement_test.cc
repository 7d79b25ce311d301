#include "agent/core/placement/pacemaker_placement.h"
#include "agent/core/placement/pair_placement.h"
#include "tests/unit/agent/core/lease_rig.h"

namespace hapair::agent {
namespace {

class Placing : public LeaseRig<MailboxSource> {
 protected:
  heartbeat::Strain strain_;
  PowerPoll power_;
  PairPlacement pair_{config_, inhibitions_, partner_, pools_, state_.copies, source_};
  PacemakerPlacement cluster_{
      out_,     lifecycle_, store_, poison_,
      partner_, ownership_, pools_, {config_, out_, lifecycle_, strain_, store_, partner_, power_}};
};

TEST_F(Placing, OnlyAForcedClaimHoldsAgainstAPartnerThatIsBack) {
  serve_there();
  claim();
  EXPECT_TRUE(pair_.claim_holds(now_, 0));
  verdict(Verdict::alive);
  for (const ClaimCause cause : {ClaimCause::verdict, ClaimCause::operator_, ClaimCause::request, ClaimCause::force}) {
    pool().claim().cause = cause;
    EXPECT_EQ(pair_.claim_holds(now_, 0), cause == ClaimCause::force);
  }
}

TEST_F(Placing, APromotionIsNoProofWhileThePartnersKernelMayRunThePool) {
  serve_there();
  cluster_.promote(0, std::nullopt);
  verdict(Verdict::agent_hung);
  PoolWait wait;
  EXPECT_FALSE(cluster_.follow_order(now_, 0, wait));
  EXPECT_TRUE(wait.has(Wait::cluster_fence));
  claim();
  EXPECT_EQ(cluster_.follow_order(now_, 0, wait).value().permit.value().kind(), PermitKind::ordered);
}

TEST_F(Placing, APromotionThatTimesOutIsCancelled) {
  serve_there();
  cluster_.promote(0, now_ + seconds(1));
  PoolWait wait;
  EXPECT_FALSE(cluster_.follow_order(now_ + seconds(1), 0, wait));
  EXPECT_EQ(cluster_.order(0), ClusterOrder::demoted);
  EXPECT_THAT(kinds(), ElementsAre("order-over"));
}

TEST_F(Placing, TheClusterHearsOfASilenceOnceAfterTheTimeout) {
  config_.policy.checks_membership = true;
  config_.policy.silence = seconds(4);
  serve_there();
  verdict(Verdict::unreachable);
  for (const int after_s : {3, 4, 5}) {
    cluster_.notify_cluster(now_ + seconds(after_s));
    EXPECT_EQ(sent<ReportToCluster>().has_value(), after_s == 4);
  }
}

}  // namespace
}  // namespace hapair::agent
