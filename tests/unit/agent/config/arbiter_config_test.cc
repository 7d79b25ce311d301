#include "agent/config/agent_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/unit/agent/config/agent_config_file.h"

namespace hapair::agent {
namespace {

using nlohmann::json;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

TEST_F(AgentConfigFile, WithoutArbiterAndFencingAnAutomaticTakeoverIsRefused) {
  json given = least();
  given["fencing"]["devices"] = json::array();
  EXPECT_THAT(only_problem(given), HasSubstr("nothing can prove that a silent partner has stopped"));
  given["takeover"]["automatic"] = false;
  EXPECT_THAT(problems(given), IsEmpty());
}

TEST_F(AgentConfigFile, TheArbiterMailboxWantsADiskAndAWatchdog) {
  json given = least();
  given["fencing"]["devices"] = json::array();
  given["arbiter"] = "mailbox";
  const auto all = problems(given);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_THAT(all[0], HasSubstr("no mailbox disk is configured"));
  EXPECT_THAT(all[1], HasSubstr("ccm.watchdog is not set"));
  given["ccm"]["mailbox_disks"] = json::array({{{"name", "disk"}, {"device", "/dev/disk/by-id/mailbox"}}});
  given["ccm"]["watchdog"] = {{"device", "/dev/watchdog"}, {"timeout_ms", 10000}};
  EXPECT_THAT(problems(given), IsEmpty()) << "what a lease's end proves takes no fence device";
  given["fencing"]["devices"] = json::array({{{"name", "disks"}, {"agent", "/usr/sbin/fence_scsi"}}});
  EXPECT_THAT(problems(given),
              Contains(HasSubstr("disks only blocks the partner's disk access and leaves it running")));
  given["fencing"]["devices"] = json::array();
  given["lease"] = {{"duration_ms", 10}};
  EXPECT_THAT(only_problem(given), HasSubstr("duration_ms"));
  given["arbiter"] = "quorum";
  given.erase("lease");
  EXPECT_THAT(
      problems(given),
      Contains("arbiter: found \"quorum\"; allowed: one of \"none\", \"mailbox\", \"pacemaker\", \"corosync\""));
  given["arbiter"] = "pacemakr";
  given.erase("fencing");  // nothing is said of what the right one would need
  EXPECT_THAT(only_problem(given), HasSubstr("\"corosync\"; did you mean \"pacemaker\"?"));
}

TEST_F(AgentConfigFile, TheArbiterCorosyncWantsAWatchdogAndLeasesThatOutlastARing) {
  json given = least();
  given["fencing"]["devices"] = json::array();
  given["arbiter"] = "corosync";
  EXPECT_THAT(only_problem(given), HasSubstr("arbiter is \"corosync\", but ccm.watchdog is not set"));
  given["ccm"]["watchdog"] = {{"device", "/dev/watchdog"}, {"timeout_ms", 10000}};
  const auto config = load(given);
  ASSERT_TRUE(config) << "what a lease's end proves takes neither a fence device nor a disk";
  EXPECT_EQ(config->arbiter, ArbiterKind::corosync);
  EXPECT_EQ(config->lease.duration, std::chrono::seconds(20));
}

TEST_F(AgentConfigFile, TheArbiterPacemakerWantsNoFenceDeviceOfItsOwn) {
  json given = least();
  given["fencing"]["devices"] = json::array();
  given["arbiter"] = "pacemaker";
  EXPECT_THAT(problems(given), IsEmpty());
}

TEST_F(AgentConfigFile, WhatTheClusterCallsTheResourcesIsOfPoolsThatAreThere) {
  json given = least();
  given["arbiter"] = "pacemaker";
  given["pacemaker"] = {{"node", "alpha.example"}, {"resources", {{"pool-a", "tank"}}}};
  EXPECT_THAT(problems(given), IsEmpty());
  given["pacemaker"]["resources"] = {{"pool-x", "tank"}};
  EXPECT_THAT(only_problem(given),
              HasSubstr("pacemaker.resources.pool-x: found a pool \"pool-x\" that is not in pools"));
  given["pacemaker"]["resources"] = {{"pool-a", "tank:0"}};
  EXPECT_THAT(only_problem(given), HasSubstr("a clone suffix such as \":0\""));
}

// When the partner reboots, the cluster is told that the node of that name is down.
TEST_F(AgentConfigFile, TheClustersNameOfThePartnerIsNoNameOfThisNode) {
  const auto refused = [&](const json& names) {
    json given = least();
    given["arbiter"] = "pacemaker";
    given["pacemaker"] = names;
    return only_problem(given);
  };
  EXPECT_THAT(refused({{"partner_node", "alpha"}}),
              HasSubstr("pacemaker.partner_node: the cluster name of beta would be \"alpha\", which is this node, so a "
                        "reboot of beta would report this node as down"));
  EXPECT_THAT(refused({{"partner_node", "ALPHA"}}), HasSubstr("which is this node")) << "Pacemaker looks at no case";
  EXPECT_THAT(refused({{"node", "one"}, {"partner_node", "one"}}), HasSubstr("beta would be \"one\""));
  EXPECT_THAT(refused({{"node", "one"}, {"partner_node", "alpha"}}), HasSubstr("pacemaker.partner_node: "));
  EXPECT_THAT(refused({{"node", "beta"}}), HasSubstr("pacemaker.node: the cluster name of beta would be \"beta\""));
  EXPECT_THAT(refused({{"node", "beta"}, {"partner_node", "beta"}}), HasSubstr("set each node's name"));
  for (const char* wrong : {"beta 2", "beta\n", "--help"}) {
    EXPECT_THAT(refused({{"partner_node", wrong}}), HasSubstr("without spaces")) << wrong;
    EXPECT_THAT(refused({{"node", wrong}}), HasSubstr("without spaces")) << wrong;
  }
  json given = least();
  given["arbiter"] = "pacemaker";
  for (const json& right : {json{{"node", "beta"}, {"partner_node", "gamma"}}, json{{"partner_node", "beta.example"}},
                            json{{"node", "alpha"}, {"partner_node", "beta"}}}) {
    given["pacemaker"] = right;
    EXPECT_THAT(problems(given), IsEmpty()) << right;
  }
}

TEST_F(AgentConfigFile, TwoPoolsAreNotOneResourceOfTheCluster) {
  json given = least();
  given["arbiter"] = "pacemaker";
  given["pools"].push_back(given["pools"][0]);
  given["pools"][1]["name"] = "pool-z";
  given["pacemaker"]["resources"] = {{"pool-a", "tank"}, {"pool-z", "tank"}};
  EXPECT_THAT(problems(given),
              Contains(HasSubstr("pools pool-a and pool-z both map to the cluster resource \"tank\"")));
  given["pacemaker"]["resources"] = {{"pool-a", "pool-z"}};
  EXPECT_THAT(problems(given), Contains(HasSubstr("resource \"pool-z\"")));
  given["pacemaker"]["resources"] = {{"pool-a", "pool-z"}, {"pool-z", "pool-a"}};
  EXPECT_THAT(problems(given), Not(Contains(HasSubstr("both map to"))));
}

TEST_F(AgentConfigFile, AFenceDeviceAgainstThisNodeItselfIsRefused) {
  json given = least();
  given["fencing"]["devices"][0]["options"]["plug"] = "alpha";
  EXPECT_THAT(only_problem(given), HasSubstr("the device would power off the survivor"));
  given["fencing"]["devices"][0]["options"] = {{"action", "off"}};
  EXPECT_THAT(only_problem(given), HasSubstr("use the device's \"action\" key"));
  given["fencing"]["devices"][0]["options"] = {{"ip", "10.0.0.9\naction=on"}};
  EXPECT_THAT(only_problem(given), HasSubstr("agents read their options line by line"));
}

TEST_F(AgentConfigFile, FenceDevicesAreEachALevelOfTheirOwnUnlessTheyAreGivenLevels) {
  const auto given = [this](std::initializer_list<std::pair<const char*, int>> devices) {
    json config = least();
    const json device = config["fencing"]["devices"][0];
    config["fencing"]["devices"] = json::array();
    for (const auto& [name, level] : devices) {
      config["fencing"]["devices"].push_back(device);
      config["fencing"]["devices"].back()["name"] = name;
      if (level != 0) config["fencing"]["devices"].back()["level"] = level;
    }
    return config;
  };
  const auto order = [this](const json& config) {
    std::string text;
    const auto loaded = load(config);
    if (!loaded) return "refused: " + loaded.error().lines().front();
    for (const FenceDeviceConfig& device : loaded->fencing.devices) {
      text += device.name + std::to_string(device.level) + " ";
    }
    return text;
  };
  EXPECT_EQ(order(given({{"a", 0}, {"b", 0}, {"c", 0}})), "a1 b2 c3 ");
  EXPECT_EQ(order(given({{"a", 2}, {"b", 1}, {"c", 2}, {"d", 1}})), "b1 d1 a2 c2 ");
  EXPECT_THAT(only_problem(given({{"a", 1}, {"b", 0}})), HasSubstr("only some devices have a level"));
  EXPECT_THAT(only_problem(given({{"a", 10}})), HasSubstr("fencing.devices[0].level: found 10; allowed: a whole number "
                                                          "from 1 to 9"));
  json poison = given({{"a", 1}});
  poison["fencing"]["devices"].push_back({{"name", "rails"}, {"type", "poison"}, {"level", 1}});
  EXPECT_THAT(only_problem(poison), HasSubstr("rails and a have the same level (1)"));
  poison["fencing"]["devices"][1]["level"] = 2;
  EXPECT_THAT(problems(poison), IsEmpty());
}

// A problem names a device by its place in the file, not by its turn.
TEST_F(AgentConfigFile, AMistakeInADeviceIsFoundWhereItStands) {
  json given = least();
  given["fencing"]["devices"][0]["level"] = 2;
  given["fencing"]["devices"].push_back({{"name", "rails"}, {"type", "poison"}, {"level", 1}, {"timeout_ms", 1000}});
  EXPECT_THAT(only_problem(given), HasSubstr("fencing.devices[1].timeout_ms"));
}

TEST_F(AgentConfigFile, PoisonIsAFenceDeviceThatWaitsForItsPartnersBound) {
  auto given = least();
  const nlohmann::json rails = {{"name", "rails"}, {"type", "poison"}};
  given["fencing"]["devices"].insert(given["fencing"]["devices"].begin(), rails);
  const auto config = load(given);
  ASSERT_TRUE(config) << testing::PrintToString(config.error().lines());
  ASSERT_EQ(config->fencing.devices.size(), 2U);
  EXPECT_EQ(config->fencing.devices[0].kind, FenceKind::poison);
  EXPECT_EQ(config->fencing.devices[0].timeout, std::chrono::seconds(20));
  given["ccm"]["poison"] = {{"bound_ms", 30'000}};
  EXPECT_THAT(only_problem(given), HasSubstr("timeout_ms (20000) is shorter than ccm.poison.bound_ms (30000)"));
  given["fencing"]["devices"][0]["timeout_ms"] = 30'000;
  EXPECT_THAT(problems(given), testing::IsEmpty());
  given["fencing"]["devices"][0]["action"] = "off";
  EXPECT_THAT(only_problem(given), HasSubstr("action"));
}

}  // namespace
}  // namespace hapair::agent
