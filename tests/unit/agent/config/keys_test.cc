#include "ccm/config/keys.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "agent/config/dashboard_config.h"
#include "agent/core/model/model.h"
#include "ccm/config/pair_config.h"

namespace hapair::ccm {
namespace {

TEST(Keys, TheSchemaAllowsNoMoreThanTheLayoutsHold) {
  EXPECT_EQ(definition_of("ccm.rails").max_items(), kMaxRails);
  EXPECT_EQ(definition_of("ccm.networks").max_items(), kMaxNetworks);
  EXPECT_EQ(definition_of("ccm.mailbox_disks").max_items(), kMaxNetworks);
  EXPECT_EQ(definition_of("pools").max_items(), kMaxPools);
  EXPECT_EQ(definition_of("fencing.limit").max, agent::kFencesKept);
}

TEST(Keys, ConstantsAgreeWithTheDefaults) {
  EXPECT_EQ(definition_of("boot_id_file").text, kKernelsBootId);
  EXPECT_EQ(definition_of("dashboard.port").number, agent::kDashboardPort);
}

TEST(Keys, AnEntryOfAListHasTheDefinedDefaultAndRange) {
  const nlohmann::json json{{"monitor_timeout_ms", 1}};
  ConfigProblems problems("f");
  ConfigObject resource(&json, "pools[3].resources[12]", problems);
  EXPECT_EQ(resource.integer<int>("restarts"), 3);
  EXPECT_EQ(resource.integer<int>("restarts", {.fallback = 7}), 7);
  EXPECT_TRUE(resource.boolean("builtin_check"));
  EXPECT_TRUE(problems.empty());
  resource.milliseconds("monitor_timeout_ms");
  ASSERT_EQ(problems.lines().size(), 1U);
  EXPECT_TRUE(problems.lines()[0].ends_with("a number from 100 to 3600000")) << problems.lines()[0];
}

}  // namespace
}  // namespace hapair::ccm
