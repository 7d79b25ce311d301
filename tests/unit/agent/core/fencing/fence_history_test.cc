#include "agent/core/fencing/fence_history.h"
#include "agent/core/fencing/fence_limit.h"
#include "tests/unit/agent/core/partner_rig.h"

namespace hapair::agent {
namespace {

class FenceBooks : public PartnerRig {
 protected:
  // Returns the events when the partner comes back with that boot ID.
  std::vector<std::string> returns_as(std::uint8_t boot_number) {
    sight(7, ccm::BootPhase::storage_active);
    history_.record(now_, {FenceResult::confirmed, "bmc", ""});
    prove(ProofSource::fence);
    advance(seconds(1));
    sight(boot_number, ccm::BootPhase::storage_active);
    heartbeat::Assessment alive;
    alive.verdict = Verdict::alive;
    partner_.assess(now_, alive);
    history_.check_proof(now_);
    return kinds();
  }

  InhibitionSet inhibitions_{config_, out_, lifecycle_, store_};
  FenceLimit limit_{config_, lifecycle_, store_};
  FenceHistory history_{config_, out_, inhibitions_, partner_, state_.pools};
};

TEST_F(FenceBooks, TheLimitLiftsWhenTheOldestFenceLeavesTheWindow) {
  const Instant first = now_;
  for (int i = 0; i < config_.policy.fence_limit; ++i, advance(seconds(10))) limit_.count(now_);
  ASSERT_TRUE(limit_.reached(now_));
  EXPECT_EQ(limit_.lifts_at(), first + config_.policy.fence_window);
  EXPECT_EQ(limit_.left(limit_.lifts_at()), 1U);
  limit_.refund();
  EXPECT_EQ(limit_.left(now_), 1U);
}

TEST_F(FenceBooks, AnUnchangedBootIdDisablesAutomaticTakeover) {
  EXPECT_THAT(returns_as(7), ElementsAre("fence-was-wrong"));
  EXPECT_TRUE(inhibitions_.blocks_takeover());
}

TEST_F(FenceBooks, ANewBootIdIsWhatAFenceCauses) {
  EXPECT_THAT(returns_as(8), IsEmpty());
  EXPECT_FALSE(inhibitions_.blocks_takeover());
}

}  // namespace
}  // namespace hapair::agent
