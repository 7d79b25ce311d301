#include "agent/core/placement/planned_moves.h"
#include "tests/unit/agent/core/lease_rig.h"

namespace hapair::agent {
namespace {

class Moving : public LeaseRig<MailboxSource> {
 protected:
  Moving() { serve_here(); }
  FenceCoordinator fence_;
  FenceLimit limit_{config_, lifecycle_, store_};
  ClientNetwork network_{config_, out_, partner_};
  PlannedMoves moves_{state_, out_, fence_, limit_, network_};
};

TEST_F(Moving, AutomaticGivebacksStopAtTheLimit) {
  for (int i = 0; i < config_.policy.giveback_limit; ++i) EXPECT_TRUE(moves_.due_giveback(now_, 0));
  EXPECT_FALSE(moves_.kept_by_limit(0));
  EXPECT_FALSE(moves_.due_giveback(now_, 0));
  EXPECT_THAT(kinds(), ElementsAre("giveback-limit"));
  EXPECT_TRUE(moves_.kept_by_limit(0));
}

TEST_F(Moving, NothingMovesWhileAPowerOffIsInFlight) {
  fence_.start(now_, true);
  EXPECT_FALSE(moves_.giveback_at(0));
  EXPECT_FALSE(moves_.grant_request(0, true, 1));
  EXPECT_TRUE(moves_.giveback_refusal(0, false));
}

TEST_F(Moving, ARepeatedVetoIsLoggedOnceAndRetried) {
  config_.pools[0].vetoes = {"scrub"};
  for (const bool first : {true, false}) {
    EXPECT_FALSE(moves_.due_giveback(now_, 0));
    EXPECT_TRUE(sent<AskVetoes>());
    EXPECT_FALSE(moves_.on_vetoes(now_, {0, {"a scrub is running"}}));
    EXPECT_EQ(kinds().size(), first ? 1U : 0U);
    advance(moves_.giveback_at(0).value() - now_);
  }
  moves_.due_giveback(now_, 0);
  EXPECT_EQ(moves_.on_vetoes(now_, {0, {}}).value().event, PoolEvent::giveback_due);
}

}  // namespace
}  // namespace hapair::agent
