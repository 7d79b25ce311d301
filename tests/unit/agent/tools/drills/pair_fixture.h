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
  static cli::Json status_of(const std::string& node, const std::string& partner) {
    const bool alpha = node == "alpha";
    const auto pool = [](const char* name, const char* home, bool here) {
      return cli::Json{{"name", name}, {"home", home}, {"state", here ? "serving" : "elsewhere"}};
    };
    return {{"pair", "lab"},
            {"node", node},
            {"partner", partner},
            {"to_do", ""},
            {"health", {{"findings", cli::Json::array()}}},
            {"partner_status", {{"verdict", "alive"}}},
            {"inhibitions", cli::Json::array()},
            {"ccm",
             {{"rails", cli::Json::array({cli::Json{{"name", "r0"}, {"handshake", "connected"}}})},
              {"networks", cli::Json::array({cli::Json{{"name", "lan"}, {"state", "beats"}, {"is_disk", false}}})}}},
            {"pools", cli::Json::array({pool("pool-a", "alpha", alpha), pool("pool-b", "beta", !alpha)})}};
  }
  PairView view_{.here = status_of("alpha", "beta"), .there = status_of("beta", "alpha"), .silence = {}};
};

}  // namespace hapair::drills
