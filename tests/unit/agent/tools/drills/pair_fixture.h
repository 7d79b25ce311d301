// A pair with a network of beats and a fence agent, seen from alpha, and what both of its nodes say when all is well.
#pragma once

#include <nlohmann/json.hpp>

#include "agent/tools/drills/readiness.h"
#include "tests/unit/agent/config/agent_config_file.h"

namespace hapair::drills {

class APairForDrills : public agent::AgentConfigFile {
 protected:
  [[nodiscard]] nlohmann::json given() const {
    nlohmann::json config = least();
    config["ccm"]["networks"] =
        nlohmann::json::array({{{"name", "lan"}, {"address", "10.0.0.1"}, {"partner_address", "10.0.0.2"}}});
    config["pools"].push_back(nlohmann::json::parse(
        R"({"name": "pool-b", "home": "beta", "resources": [{"name": "ip", "type": "ocf:heartbeat:IPaddr2"}]})"));
    return config;
  }
  [[nodiscard]] agent::AgentConfig configured() const { return configured(given()); }
  [[nodiscard]] agent::AgentConfig configured(const nlohmann::json& config) const {
    auto loaded = load(config);
    EXPECT_TRUE(loaded) << testing::PrintToString(loaded.error().lines());
    return std::move(*loaded);
  }
  static Status status_of(const std::string& node, const std::string& partner) {
    Status status;
    status.set_pair("lab");
    status.set_node(node);
    status.set_partner(partner);
    status.mutable_partner_status()->set_verdict("alive");
    for (const auto& [name, home] : {std::pair("pool-a", "alpha"), std::pair("pool-b", "beta")}) {
      control::v1::PoolStatus& pool = *status.add_pools();
      pool.set_name(name);
      pool.set_home(home);
      pool.set_state(node == home ? "serving" : "elsewhere");
    }
    return status;
  }
  PairView view_{.here = status_of("alpha", "beta"), .there = status_of("beta", "alpha"), .silence = {}};
};

}  // namespace hapair::drills
