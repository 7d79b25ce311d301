#include "agent/tools/drills/readiness.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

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
  view_.there["partner_status"]["verdict"] = "interconnect-lost";
  EXPECT_THAT(only(), HasSubstr("beta sees alpha as interconnect-lost"));
  view_.there["inhibitions"].push_back({{"what", "takeover"}, {"reason", "tests"}});
  EXPECT_THAT(only(), HasSubstr("disable takeover is set on beta (tests); run hapair enable takeover"));
  view_.here["inhibitions"].push_back({{"what", "partner-maintenance"}, {"reason", "a new disk"}});
  view_.there["inhibitions"].push_back({{"what", "maintenance"}, {"reason", "a new disk"}});
  EXPECT_THAT(only(), HasSubstr("maintenance is set on beta (a new disk); run hapair maintenance off"));
  view_.here["pools"][1]["state"] = "starting";
  EXPECT_THAT(only(), HasSubstr("pool-b is serving on its home beta and starting on the other node"));
  view_.here["to_do"] = "free the disk";
  EXPECT_THAT(only(), HasSubstr("alpha needs an operator first: free the disk"));
  view_.there["node"] = "gamma";
  EXPECT_THAT(only(), HasSubstr("drills.partner_command reaches gamma of pair "));
  view_.there["pair"] = "another";
  EXPECT_THAT(only(), HasSubstr("drills.partner_command reaches beta of pair another instead of beta of pair "));
  view_.there = nullptr;
  view_.silence = "no route";
  EXPECT_THAT(only(), HasSubstr("beta does not answer: no route"));
}

TEST_F(APairForDrills, KeepsAFenceForADeathThatIsNoDrill) {
  const auto missing = [&](const char* fault) {
    return missing_of(readiness(*fault_named(fault), configured(), view_));
  };
  view_.here["fences_left"] = 2U;
  EXPECT_THAT(missing("power-off"), IsEmpty());
  view_.here["fences_left"] = 1U;
  EXPECT_THAT(missing("power-off"), ElementsAre(HasSubstr("fences left for alpha within fencing.limit_within_ms: 1,")));
  EXPECT_THAT(missing("agent-kill"), IsEmpty());
  view_.here.erase("fences_left");
  view_.there["fences_left"] = 0U;
  EXPECT_THAT(missing("agent-kill"), ElementsAre(HasSubstr("fences left for beta within fencing.limit_within_ms: 0;")));
}

TEST_F(APairForDrills, NeedsTheHealthOfBothNodes) {
  const auto missing = [&] { return missing_of(readiness(*fault_named("power-off"), configured(), view_)); };
  const cli::Json no_disk{{"check", "pool"}, {"text", "alpha cannot serve pool-b"}, {"next_step", "repair the disk"}};
  view_.there["health"]["findings"].push_back(no_disk);
  EXPECT_THAT(missing(), ElementsAre("alpha cannot serve pool-b; repair the disk"));
  view_.here["health"]["findings"].push_back(no_disk);
  EXPECT_THAT(missing(), ElementsAre("alpha cannot serve pool-b; repair the disk"));
}

TEST_F(APairForDrills, BlamesThePartnersPowerBeforeItsCommand) {
  view_.there = nullptr;
  view_.silence = "ssh failed";
  view_.here["health"]["findings"].push_back(
      {{"check", "partner"}, {"effect", "blocks"}, {"text", "beta is off"}, {"next_step", "switch beta on"}});
  EXPECT_THAT(missing_of(protection(configured(), view_)),
              ElementsAre("beta does not answer: beta is off; switch beta on"));
}

TEST_F(APairForDrills, KeepsARestart) {
  const auto missing = [&](const char* fault) {
    return missing_of(readiness(*fault_named(fault), configured(), view_));
  };
  const auto pool =
      std::ranges::find_if(view_.there["pools"], [](const auto& each) { return each["name"] == "pool-b"; });
  const auto config = configured();
  const std::string last = config.pools[1].resources.back().name;
  (*pool)["resources"] = {{{"name", last}, {"restarts", config.pools[1].resources.back().restarts - 2}}};
  EXPECT_THAT(missing("resource-fail"), IsEmpty());
  (*pool)["resources"][0]["restarts"] = config.pools[1].resources.back().restarts - 1;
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
