#include "agent/tools/drills/drill_text.h"

#include <gmock/gmock.h>

#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using testing::HasSubstr;

TEST_F(APairForDrills, ListsEachFaultWithWhatItDoes) {
  const std::string text = catalogue_text(configured());
  EXPECT_THAT(text, HasSubstr("agent-kill     hapaird on beta is killed (SIGKILL)\n"));
  EXPECT_THAT(text, HasSubstr("power-off      the fence device of alpha powers beta off, "));
  EXPECT_EQ(static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n')), catalogue().size() + 3);
}

TEST_F(APairForDrills, PlansADrillWithItsOwnTimes) {
  const auto config = configured();
  const Fault& fault = *fault_named("agent-kill");
  EXPECT_EQ(plan_text(plan_of(fault, config, readiness(fault, config, view_))),
            R"(drill agent-kill of pair lab, run from alpha

  fault     hapaird on beta is killed (SIGKILL)
  impact    no pool stops; the pools of beta are not monitored until hapaird is back
  undo      its service restarts it
  duration  3000 ms
  expected  partner state agent-hung after 310 ms, at most 520 ms
            no pool moves

  pre-checks
    ok   alpha and beta answer
    ok   drills.partner_command reaches beta
    ok   alpha sees beta as alive
    ok   alpha needs no operator
    ok   beta sees alpha as alive
    ok   beta needs no operator
    ok   hapair health is ok on both nodes
    ok   pool-a is served by alpha, its home
    ok   pool-b is served by beta, its home
    ok   hapair controls failover

hapair drill run agent-kill
)");
}

TEST_F(APairForDrills, AllowsForTheStallTimeoutOfAnOverloadedNode) {
  const Fault& fault = *fault_named("storage-stall");
  const auto expected = expectation(fault, configured());
  EXPECT_EQ(expected.at("verdict_ms").get<double>(), 1060);
  EXPECT_GT(expected.at("verdict_at_most_ms").get<double>(), 4000);
  EXPECT_LT(expected.at("verdict_at_most_ms").get<double>(), ms_of(fault.lasts));
}

TEST_F(APairForDrills, PlansATakeoverStepByStepAndSaysWhatIsMissing) {
  const auto config = configured();
  const Fault& fault = *fault_named("power-off");
  view_.there.reset();
  view_.silence = "no route to host";
  const std::string text = plan_text(plan_of(fault, config, readiness(fault, config, view_)));
  EXPECT_THAT(text, HasSubstr("partner state unreachable after 60 ms"));
  EXPECT_THAT(text, HasSubstr("    25 ms  it stays unreachable for takeover.hold_ms\n"));
  EXPECT_THAT(text, HasSubstr("    FAIL beta does not answer: no route to host\n"));
  EXPECT_THAT(text, HasSubstr("The drill cannot run until the failed pre-checks pass.\n"));
}

}  // namespace
}  // namespace hapair::drills
