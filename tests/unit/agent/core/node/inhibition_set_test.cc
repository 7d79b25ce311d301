#include "agent/core/node/inhibition_set.h"
#include "tests/unit/agent/core/node_rig.h"

namespace hapair::agent {
namespace {

class Inhibiting : public NodeRig {
 protected:
  InhibitionSet inhibitions_{config_, out_, lifecycle_, store_};
};

TEST_F(Inhibiting, MaintenanceBlocksEveryAutomaticMoveUntilItExpires) {
  inhibitions_.set(now_, Inhibited::maintenance, "root", "cabling", seconds(90));
  EXPECT_TRUE(inhibitions_.blocks_takeover() && inhibitions_.blocks_giveback());
  EXPECT_FALSE(inhibitions_.hands_over());
  EXPECT_EQ(inhibitions_.maintenance_left_s(now_), 120U);
  EXPECT_FALSE(inhibitions_.end_expired(now_ + seconds(89)));
  EXPECT_TRUE(inhibitions_.end_expired(now_ + seconds(90)));
  EXPECT_THAT(kinds(), ElementsAre("inhibition-ended"));
}

TEST_F(Inhibiting, AWrongWallClockAfterARebootExtendsNothing) {
  lifecycle_.set_wall(now_, std::chrono::hours(1000));
  inhibitions_.set(now_, Inhibited::takeover, "root", "cabling", seconds(90));
  lifecycle_.set_wall(now_, {});
  inhibitions_.rebase(now_);
  EXPECT_EQ(inhibitions_.report(now_).at(0).left, seconds(90));
}

TEST_F(Inhibiting, ThePartnersMaintenanceOutlastsItsGoingOffline) {
  PartnerView partner;
  for (const NodeState state : {NodeState::maintenance, NodeState::maintenance, NodeState::offline}) {
    partner.node_state = state;
    inhibitions_.follow_partner(now_, partner);
    EXPECT_TRUE(inhibitions_.blocks_takeover());
  }
  partner.node_state = NodeState::serving;
  inhibitions_.follow_partner(now_, partner);
  EXPECT_THAT(kinds(), ElementsAre("inhibited", "inhibition-ended"));
}

}  // namespace
}  // namespace hapair::agent
