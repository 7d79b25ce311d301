#include "agent/config/recommended_setup.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/unit/agent/config/agent_config_file.h"

namespace hapair::agent {
namespace {

class RecommendedSetup : public AgentConfigFile {
 protected:
  RecommendedSetup() {
    for (const std::string agent : {"filesystem", "nfs-server", "drbd"})
      folder_.write_script("ocf/resource.d/hapair/" + agent, "exit 0");
    places_.reserve_program = folder_.write_script("sbin/hapair-reserve", "exit 0");
  }

  // `removed` has the JSON pointers of what to leave out of the setup's example file.
  [[nodiscard]] std::string text_for(const std::string& name, const std::vector<std::string>& removed = {}) const {
    auto file = nlohmann::json::parse(std::ifstream(HAPAIR_SOURCE "/deploy/config/hapair." + name + ".json"), nullptr,
                                      true, true);
    for (const std::string& path : removed)
      file.patch_inplace(nlohmann::json::array({{{"op", "remove"}, {"path", path}}}));
    const auto config = load(file);
    return config ? nearest_setup(*config).text() : testing::PrintToString(config.error().lines());
  }
};

TEST_F(RecommendedSetup, EachExampleHasItsSetup) {
  for (const std::string name : {"reserved-disks", "mailbox-disk", "drbd-witness"})
    EXPECT_EQ(text_for(name), "Setup: " + name);
}

TEST_F(RecommendedSetup, AMissingPartIsNamed) {
  EXPECT_EQ(text_for("reserved-disks", {"/fencing/devices/0"}), "Setup: other. For reserved-disks, it lacks a BMC.");
  EXPECT_EQ(text_for("reserved-disks", {"/fencing/devices/1"}),
            R"(Setup: other. For reserved-disks, it lacks a fence device of type "scsi".)");
  EXPECT_EQ(text_for("mailbox-disk", {"/arbiter", "/lease"}),
            R"(Setup: other. For mailbox-disk, it lacks the arbiter "mailbox".)");
}

}  // namespace
}  // namespace hapair::agent
