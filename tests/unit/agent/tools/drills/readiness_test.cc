#include "agent/tools/drills/readiness.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

void inhibit(Status& status, const std::string& what, const std::string& reason) {
  control::v1::InhibitionStatus& inhibition = *status.add_inhibitions();
  inhibition.set_what(what);
  inhibition.set_reason(reason);
}

control::v1::HealthFinding& add_finding(Status& status, const std::string& text, const std::string& next_step) {
  control::v1::HealthFinding& finding = *status.mutable_health()->add_findings();
  finding.set_text(text);
  finding.set_next_step(next_step);
  return finding;
}

TEST_F(APairForDrills, IsReadyWhereAllIsWell) {
  for (const char* fault : {"agent-kill", "power-off", "planned", "rails-cut"}) {
    EXPECT_THAT(missing_of(readiness(*fault_named(fault), configured(), view_)), IsEmpty()) << fault;
  }
}

TEST_F(APairForDrills, IsNotReadyWhereAnythingIsMissingAndSaysWhat) {
  const auto only = [&] {
    const auto missing = missing_of(readiness(*fault_named("power-off"), configured(), view_));
    EXPECT_EQ(missing.size(), 1U) << testing::PrintToString(missing);
    view_ = {.here = status_of("alpha", "beta"), .there = status_of("beta", "alpha"), .silence = {}};
    return missing.empty() ? std::string() : missing.front();
  };
  view_.there->mutable_partner_status()->set_verdict("interconnect-lost");
  EXPECT_THAT(only(), HasSubstr("beta sees alpha as interconnect-lost"));
  inhibit(*view_.there, "takeover", "tests");
  EXPECT_THAT(only(), HasSubstr("disable takeover is set on beta (tests); run hapair enable takeover"));
  inhibit(*view_.here, "partner-maintenance", "a new disk");
  inhibit(*view_.there, "maintenance", "a new disk");
  EXPECT_THAT(only(), HasSubstr("maintenance is set on beta (a new disk); run hapair maintenance off"));
  view_.here->mutable_pools(1)->set_state("starting");
  EXPECT_THAT(only(), HasSubstr("pool-b is serving on its home beta and starting on the other node"));
  view_.here->set_to_do("free the disk");
  EXPECT_THAT(only(), HasSubstr("alpha needs an operator first: free the disk"));
  view_.there->set_node("gamma");
  EXPECT_THAT(only(), HasSubstr("drills.partner_command reaches gamma of pair "));
  view_.there->set_pair("another");
  EXPECT_THAT(only(), HasSubstr("drills.partner_command reaches beta of pair another instead of beta of pair "));
  view_.there.reset();
  view_.silence = "no route";
  EXPECT_THAT(only(), HasSubstr("beta does not answer: no route"));
}

TEST_F(APairForDrills, KeepsAFenceForADeathThatIsNoDrill) {
  const auto missing = [&](const char* fault) {
    return missing_of(readiness(*fault_named(fault), configured(), view_));
  };
  view_.here->set_fences_left(2U);
  EXPECT_THAT(missing("power-off"), IsEmpty());
  view_.here->set_fences_left(1U);
  EXPECT_THAT(missing("power-off"), ElementsAre(HasSubstr("fences left for alpha within fencing.limit_within_ms: 1,")));
  EXPECT_THAT(missing("agent-kill"), IsEmpty());
  view_.here->clear_fences_left();
  view_.there->set_fences_left(0U);
  EXPECT_THAT(missing("agent-kill"), ElementsAre(HasSubstr("fences left for beta within fencing.limit_within_ms: 0;")));
}

TEST_F(APairForDrills, NeedsTheHealthOfBothNodes) {
  const auto missing = [&] { return missing_of(readiness(*fault_named("power-off"), configured(), view_)); };
  add_finding(*view_.there, "alpha cannot serve pool-b", "repair the disk");
  EXPECT_THAT(missing(), ElementsAre("alpha cannot serve pool-b; repair the disk"));
  add_finding(*view_.here, "alpha cannot serve pool-b", "repair the disk");
  EXPECT_THAT(missing(), ElementsAre("alpha cannot serve pool-b; repair the disk"));
}

TEST_F(APairForDrills, BlamesThePartnersPowerBeforeItsCommand) {
  view_.there.reset();
  view_.silence = "ssh failed";
  control::v1::HealthFinding& finding = add_finding(*view_.here, "beta is off", "switch beta on");
  finding.set_check("partner");
  finding.set_effect("blocks");
  EXPECT_THAT(missing_of(protection(configured(), view_)),
              ElementsAre("beta does not answer: beta is off; switch beta on"));
}

TEST_F(APairForDrills, KeepsARestart) {
  const auto missing = [&](const char* fault) {
    return missing_of(readiness(*fault_named(fault), configured(), view_));
  };
  const agent::ResourceConfig last = configured().pools[1].resources.back();
  control::v1::ResourceStatus& resource = *view_.there->mutable_pools(1)->add_resources();
  resource.set_name(last.name);
  resource.set_restarts(static_cast<unsigned>(last.restarts - 2));
  EXPECT_THAT(missing("resource-fail"), IsEmpty());
  resource.set_restarts(resource.restarts() + 1);
  EXPECT_THAT(missing("resource-fail"), ElementsAre(HasSubstr("to reset the count")));
}

TEST_F(APairForDrills, NeedsWhatUndoesTheFaultAndWhatIsLeftOfItsLinks) {
  nlohmann::json config = given();
  config["takeover"]["automatic"] = false;
  config["fencing"]["devices"] = nlohmann::json::array();
  config["ccm"].erase("networks");
  EXPECT_THAT(
      missing_of(readiness(*fault_named("power-off"), configured(config), view_)),
      ElementsAre(HasSubstr("takeover.automatic is false"), HasSubstr("no device that can power beta on again")));
  EXPECT_THAT(missing_of(readiness(*fault_named("rails-cut"), configured(config), view_)),
              ElementsAre(HasSubstr("one node would be fenced")));
}

}  // namespace
}  // namespace hapair::drills
