#include "agent/core/partner/partner_ownership.h"
#include "tests/unit/agent/core/partner_rig.h"

namespace hapair::agent {
namespace {

class Comparing : public PartnerRig {
 protected:
  Comparing() { publish(); }
  PartnerOwnership ownership_{config_, store_, partner_};
};

TEST_F(Comparing, WithEqualEpochsTheHomeNodeWins) {
  store_.acquire(0, Epoch(3));
  EXPECT_TRUE(ownership_.partner_runs_above(0));
  config_.pools[0].home = config_.self;
  EXPECT_FALSE(ownership_.partner_runs_above(0));
}

TEST_F(Comparing, PossessionOutlastsAStopButNotARelease) {
  store_.acquire(0, Epoch(5));
  store_.keep(0);
  EXPECT_EQ(ownership_.kept_permit(0).value().epoch(), Epoch(5));
  store_.release(0);
  EXPECT_FALSE(ownership_.kept_permit(0));
}

TEST_F(Comparing, AClaimIsAboveEverythingKnownAndHasThisNodesParity) {
  EXPECT_EQ(ownership_.epoch_to_claim(0, false), Epoch(5));
  ownership_.raise_epoch_floor(0, Epoch(8));
  EXPECT_EQ(ownership_.epoch_to_claim(0, false), Epoch(11));
}

}  // namespace
}  // namespace hapair::agent
