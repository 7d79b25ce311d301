#include "agent/tools/drills/network_filter.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST_F(APairForDrills, LosesThePacketsOfItsOwnRailAndNoOthers) {
  nlohmann::json config = given();
  config["ccm"]["rails"][0] = {{"name", "r0"},
                               {"fabric", "iwarp"},
                               {"address", "10.1.0.1"},
                               {"partner_address", "10.1.0.2"},
                               {"service_port", 7400}};
  const auto pair = configured(config).pair;
  EXPECT_EQ(*filter_rules(pair, Cut::first_rail), R"(table inet hapair_drill {
  chain in {
    type filter hook prerouting priority raw; policy accept;
    ip saddr 10.1.0.2 ip daddr 10.1.0.1 tcp dport { 7400, 7401 } drop
    ip saddr 10.1.0.2 ip daddr 10.1.0.1 tcp sport { 7400, 7401 } drop
  }
  chain out {
    type filter hook output priority raw; policy accept;
    ip saddr 10.1.0.1 ip daddr 10.1.0.2 tcp dport { 7400, 7401 } drop
    ip saddr 10.1.0.1 ip daddr 10.1.0.2 tcp sport { 7400, 7401 } drop
  }
}
)");
  const std::string one_way = *filter_rules(pair, Cut::first_network_in);
  EXPECT_THAT(one_way, HasSubstr("ip saddr 10.0.0.2 ip daddr 10.0.0.1 udp dport { 7490 } drop"));
  EXPECT_THAT(one_way, Not(HasSubstr("sport"))) << "a share of the packets would be lost twice";
  EXPECT_THAT(one_way, Not(HasSubstr("chain out")));
  EXPECT_THAT(one_way, Not(HasSubstr("10.1.0.")));
}

TEST_F(APairForDrills, HasNoPacketsOnARailWithinOneMachine) {
  EXPECT_EQ(*filter_rules(configured().pair, Cut::all_rails), "");
}

}  // namespace
}  // namespace hapair::drills
