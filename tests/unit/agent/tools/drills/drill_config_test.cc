#include "agent/config/drill_config.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(APairForDrills, AllowsOnlyTheAcceptanceUnlessItsConfigurationHasAList) {
  json config = given();
  const auto read = [&] { return *agent::load_drill_config(folder_.write("hapair.json", config.dump())); };
  EXPECT_THAT(read().allow, ElementsAre("planned", "power-off", "watchdog", "power-device"));
  config["drills"] = {{"allow", json::array()}};
  EXPECT_THAT(read().allow, IsEmpty());
  config["drills"] = {{"allow", {"agent-kill"}}, {"partner_command", {"/usr/bin/ssh", "root@beta"}}};
  EXPECT_THAT(problems(config), IsEmpty());
  EXPECT_THAT(read().allow, ElementsAre("agent-kill"));
  EXPECT_THAT(read().partner_command, ElementsAre("/usr/bin/ssh", "root@beta"));
}

TEST_F(APairForDrills, IsToldWhatIsWrongWithItsDrills) {
  const auto problem = [&](const json& drills) {
    json config = given();
    config["drills"] = drills;
    const auto loaded = agent::load_drill_config(folder_.write("hapair.json", config.dump()));
    return loaded ? std::string("none") : loaded.error().lines().front();
  };
  EXPECT_THAT(problem({{"allow", {"agent-kil"}}}), HasSubstr("found \"agent-kil\""));
  EXPECT_THAT(problem({{"allow", {"agent-kil"}}}), HasSubstr("such as agent-kill"));
  EXPECT_THAT(problem({{"partner_command", {"ssh"}}}), HasSubstr("the absolute path of a program"));
  EXPECT_THAT(problem({{"alow", {"agent-kill"}}}), HasSubstr("alow"));
  EXPECT_THAT(problem({{"programs", json::array({{{"fault", "delay"}, {"inject", {"/bin/true"}}}})}}),
              HasSubstr("drills.programs[0].undo: found nothing"));
}

}  // namespace
}  // namespace hapair::drills
