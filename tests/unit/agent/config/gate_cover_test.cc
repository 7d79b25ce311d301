#include "agent/config/gate_cover.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "agent/config/limits.h"
#include "tests/unit/agent/config/agent_config_file.h"

namespace hapair::agent {
namespace {

class GateCover : public AgentConfigFile {
 protected:
  GateCover() {
    for (const std::string agent : {"filesystem", "nfs-server", "drbd", "iscsi-target", "nvme-port", "LVM-activate"})
      folder_.write_script("ocf/resource.d/hapair/" + agent, "exit 0");
  }

  [[nodiscard]] nlohmann::json with(const std::string& type, const nlohmann::json& parameters) const {
    nlohmann::json file = example_;
    file["pools"][0]["resources"].push_back({{"name", "more"}, {"type", type}, {"parameters", parameters}});
    return file;
  }
  [[nodiscard]] std::string bypass_in(const nlohmann::json& file) const {
    const auto config = load(file);
    return config ? gate_bypass(config->pools) : testing::PrintToString(config.error().lines());
  }

  nlohmann::json example_ = nlohmann::json::parse(
      std::ifstream(HAPAIR_SOURCE "/deploy/config/hapair.drbd-witness.json"), nullptr, true, true);
};

TEST_F(GateCover, TheExampleWaitsOnlyForTheLeaseAndNeedsNoWatchdog) {
  example_["ccm"].erase("watchdog");
  const auto config = load(example_);
  ASSERT_TRUE(config);
  EXPECT_EQ(lease_wait(*config), config->lease.duration + config->lease.duration / 100);
}

TEST_F(GateCover, NamesWhatCouldBypassIt) {
  using testing::HasSubstr;
  const auto target = [this](const char* portals, const char* lun) {
    return bypass_in(
        with("ocf:hapair:iscsi-target", {{"iqn", "iqn.2026-01.org.example:a"}, {"portals", portals}, {"luns", lun}}));
  };
  EXPECT_EQ(target("192.0.2.10:3261", "0 /dev/drbd100"), "");
  EXPECT_THAT(target("192.0.2.10 0.0.0.0", "0 /dev/drbd100"), HasSubstr("pool-a/more listens on 0.0.0.0"));
  EXPECT_THAT(target("192.0.2.10", "0 /dev/sdb"), HasSubstr("pool-a/more uses /dev/sdb"));
  EXPECT_THAT(bypass_in(with("ocf:hapair:nvme-port", {{"ip", "192.0.2.10"}, {"transport", "rdma"}})),
              HasSubstr("RDMA"));
  EXPECT_THAT(bypass_in(with("systemd:database.service", nlohmann::json::object())), HasSubstr("does not know"));
  example_["pools"].push_back(least()["pools"][0]);
  example_["pools"][1]["name"] = "shared";
  EXPECT_EQ(bypass_in(example_), "shared is not on DRBD");
}

TEST_F(GateCover, APoolThatBypassesItNeedsAWatchdog) {
  nlohmann::json file = with("systemd:database.service", nlohmann::json::object());
  file["ccm"].erase("watchdog");
  EXPECT_THAT(only_problem(file), testing::HasSubstr("because pool-a/more may reach"));
}

}  // namespace
}  // namespace hapair::agent
