#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "agent/tools/cli/apply/apply_order.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/setup/network_managers.h"
#include "agent/tools/client/length.h"

namespace hapair::cli {
namespace {

std::string after_erase(std::string text, const TextPath& path) {
  ConfigText file(std::move(text));
  file.erase(path);
  return file.text();
}

TEST(ConfigTextEdit, RemovesAMemberWithItsOwnCommentsOnly) {
  const std::string text = "{\"l\": [ // list\n  1, # one ]\n  // two\n  \"2]\" /* , */ // 2\n  // end\n]}";
  EXPECT_EQ(after_erase(text, {"l", "1"}), "{\"l\": [ // list\n  1 # one ]\n  // end\n]}");
  EXPECT_EQ(after_erase(text, {"l", "0"}), "{\"l\": [ // list\n  // two\n  \"2]\" /* , */ // 2\n  // end\n]}");
  EXPECT_EQ(after_erase("{\"a\": 1, // a\n\"b\": 2}", {"b"}), "{\"a\": 1 // a\n}");
  EXPECT_EQ(after_erase(text, {"l", "2"}), text);
}

TEST(ConfigTextEdit, AddsToEveryLayout) {
  for (const char* text : {R"({"l":[],"o":{}})", R"({"l":[1,],"o":{"x":1,}})",
                           "\xEF\xBB\xBF# {\r\n{\"l\":[1 // ]\r\n],\"o\":{\"x\":1 # }\r\n}}",
                           "{\"\\u006c\" /* : */ : [ // none\n], \"o\": { // none\n}}"}) {
    ConfigText file(text);
    file.append({"l"}, "7");
    file.set({"o", "k"}, "8");
    const nlohmann::json root = parse_config_text(file.text());
    ASSERT_TRUE(root.is_object()) << file.text();
    EXPECT_EQ(root["l"].back(), 7);
    EXPECT_EQ(root["o"]["k"], 8);
  }
}

constexpr const char* kAlphaFile = R"({"pair": "p", "node": "alpha", "partner": "beta",
  // the links
  "ccm": {"rails": [{"name": "r", "fabric": "iwarp", "address": "fe80::1%eth0", "partner_address": "fe80::2%eth0"},
                    {"name": "s", "address": "10.0.0.1", "partner_address": "10.0.0.2", "early_boot": {"name": "eth1"}}]},
  "pools": []})";

TEST(PairFile, AdaptsTheMirroredLinksToNewHardware) {
  const MergedFile merged = merge_files(kAlphaFile, mirrored_file(kAlphaFile), parse_config_text(kAlphaFile));
  EXPECT_EQ(merged.separate_keys, std::vector<std::string>{"ccm"});
  ConfigText file(merged.text);
  NodeSurvey survey;
  survey.addresses = {{"fe80::2", "eno1"}};
  survey.interfaces.push_back(
      {"eno2", "10.0.0.2", "", false, ccm::EarlyBootConfig{.interface = "mac:02", .name = "eno2"}, 24});
  EXPECT_EQ(adapt_links(file, "beta", survey).size(), 2U);
  EXPECT_TRUE(adapt_links(file, "beta", survey).empty());
  nlohmann::json nodes = parse_config_text(file.text())["nodes"];
  EXPECT_EQ(nodes["alpha"]["ccm"], parse_config_text(kAlphaFile)["ccm"]);
  EXPECT_EQ(nodes["beta"]["ccm"]["rails"][0]["partner_address"], "fe80::1%eno1");
  EXPECT_EQ(nodes["beta"]["ccm"]["rails"][1]["early_boot"]["interface"], "mac:02");
  EXPECT_TRUE(file.text().contains("// the links"));
}

std::vector<std::pair<std::size_t, ApplyStep>> order_of(const std::array<NodePlan, 2>& plans) {
  std::vector<std::pair<std::size_t, ApplyStep>> order;
  for (const OrderedStep& step : order_steps(plans, "file", false)) order.emplace_back(step.node, step.step);
  return order;
}

TEST(ApplyOrder, HoldsBothNodesBeforeALinkChanges) {
  std::array<NodePlan, 2> plans;
  EXPECT_TRUE(order_of(plans).empty());
  plans[0].activation = plans[1].activation = Activation::restart;
  plans[0].links_change = plans[1].writes_file = true;
  plans[1].changed_pools_served = 1;
  using enum ApplyStep;
  EXPECT_EQ(order_of(plans),
            (decltype(order_of(plans)){
                {1, hold}, {0, hold}, {1, install}, {1, activate}, {0, activate}, {1, release}, {0, release}}));
}

TEST(EarlyBootNetwork, NamesTheChangeForNetworkManager) {
  const std::filesystem::path root = testing::TempDir() + "early-boot-network-" + std::to_string(::getpid());
  const auto write = [&root](const char* name, const char* text) {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream(root / name) << text;
  };
  const auto change = [&root] { return change_for_early_boot(root, "eth1"); };
  EXPECT_EQ(change(), "");
  write("sys/class/net/eth1/ifindex", "3\n");
  write("run/NetworkManager/devices/3", "[device]\nmanaged=true\n");
  EXPECT_TRUE(change().contains("keep-configuration=no"));
  write("etc/NetworkManager/conf.d/a.conf", "[device-a]\nmatch-device=interface-name:eth1\nkeep-configuration = no\n");
  EXPECT_EQ(change(), "");
  std::filesystem::remove_all(root);
}

TEST(Since, IsAnAgeOrTheLatestSuchTime) {
  constexpr std::int64_t kMinuteUs = 60'000'000;
  const std::int64_t now_us = parse_since_us("2026-01-20 12:00", 0).value_or(0);
  EXPECT_EQ(parse_since_us("10min", now_us), now_us - 10 * kMinuteUs);
  EXPECT_EQ(parse_since_us("11:30", now_us), now_us - 30 * kMinuteUs);
  EXPECT_EQ(parse_since_us("14:30", now_us), parse_since_us("2026-01-19 14:30:00", 0));
  for (const char* bad : {"", "10", "25:00", "14:30x"}) EXPECT_FALSE(parse_since_us(bad, now_us)) << bad;
}

}  // namespace
}  // namespace hapair::cli
