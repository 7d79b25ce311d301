#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "agent/tools/cli/apply/pair_file.h"
#include "agent/tools/cli/apply/witness_edit.h"
#include "agent/tools/cli/apply/witness_host.h"
#include "agent/tools/cli/witness/witness_disk.h"
#include "agent/types/iscsi/lio_wwid.h"

namespace hapair::cli {
namespace {

const NodeNames kWitnessNodes{"alpha", "beta"};
constexpr const char* kPairWithoutProof = R"({
  // kept
  "takeover": {"automatic": false},
  "nodes": {"alpha": {"ccm": {"networks": [1, 2, 3, 4]}}, "beta": {"ccm": {"networks": [1, 2, 3, 4]}}}
})";

TEST(WitnessDisk, IsReadBackFromItsPath) {
  for (const char* address : {"192.0.2.9", "2001:db8::9"}) {
    const auto disk = witness_disk_at(WitnessDisk{address, "0123456789abcdef"}.device());
    ASSERT_TRUE(disk.has_value());
    EXPECT_EQ(disk.value_or(WitnessDisk()).address, address);
    EXPECT_EQ(disk.value_or(WitnessDisk()).id, "0123456789abcdef");
  }
}

TEST(WitnessDisk, IsNoOtherDisk) {
  const std::string own = WitnessDisk{"192.0.2.9", "0123456789abcdef"}.device();
  for (const std::string& device :
       {own + "-part1", WitnessDisk{"192.0.2.9 --logout", "0123456789abcdef"}.device(), std::string("/dev/sdb"),
        std::string("/dev/disk/by-path/ip-192.0.2.9:3260-iscsi-iqn.2026-01.org.example:witness-lun-0")})
    EXPECT_FALSE(witness_disk_at(device).has_value()) << device;
}

TEST(WitnessDisk, HasSecretsOfItsOwn) {
  ASSERT_TRUE(ccm::start_crypto());
  const ccm::Key key = ccm::Key::from_secret(std::array<std::byte, 32>{std::byte{1}});
  const ccm::Key other_key = ccm::Key::from_secret(std::array<std::byte, 32>{std::byte{2}});
  const WitnessSecrets secrets = witness_secrets(key, {"192.0.2.9", "01"});
  EXPECT_EQ(secrets.initiator.size(), 32U);
  EXPECT_NE(secrets.initiator, secrets.target);
  EXPECT_NE(secrets.initiator, witness_secrets(key, {"192.0.2.9", "02"}).initiator);
  EXPECT_NE(secrets.initiator, witness_secrets(other_key, {"192.0.2.9", "01"}).initiator);
  EXPECT_NE(witness_owner(key), witness_owner(other_key));
}

TEST(WitnessDisk, IsNotOnThePair) {
  ASSERT_TRUE(ccm::start_crypto());
  NodeSurvey node;
  node.addresses = {{"192.0.2.1", "eth0"}};
  for (const char* host : {"192.0.2.1", "192.0.2.10", "127.0.1.1", "::1", "-oProxyCommand=x"})
    EXPECT_FALSE(new_witness_disk(host, {node}, {"192.0.2.10"}).has_value()) << host;
  EXPECT_TRUE(new_witness_disk("192.0.2.9", {node}, {"192.0.2.10"}).has_value());
}

TEST(WitnessEdit, GivesAPairLeasesAndAutomaticTakeover) {
  NodeSurvey survey;
  survey.watchdog = "/dev/watchdog1";
  const std::string text = with_witness(kPairWithoutProof, kWitnessNodes, "/dev/w", {survey, survey});
  const nlohmann::json file = parse_config_text(text);
  EXPECT_TRUE(text.contains("\"arbiter\": \"mailbox\""));
  EXPECT_FALSE(file.contains("takeover"));
  for (const std::string& node : kWitnessNodes) {
    EXPECT_EQ(file["nodes"][node]["ccm"]["mailbox_disks"][0]["device"], "/dev/w");
    EXPECT_EQ(file["nodes"][node]["ccm"]["watchdog"]["device"], "/dev/watchdog1");
    EXPECT_EQ(file["nodes"][node]["ccm"]["networks"].size(), 3U);
  }
  EXPECT_EQ(with_witness(text, kWitnessNodes, "/dev/w", {survey, survey}), text);
}

TEST(WitnessEdit, RemovalTurnsTakeoverOffWithoutAFenceDevice) {
  const std::string with = with_witness(kPairWithoutProof, kWitnessNodes, "/dev/w", {});
  const nlohmann::json file = parse_config_text(without_witness(with, kWitnessNodes));
  EXPECT_FALSE(file.dump().contains("mailbox"));
  EXPECT_EQ(file["takeover"]["automatic"], false);
}

TEST(WitnessEdit, KeepsAnOperatorsChoiceBesideAFenceDevice) {
  ConfigText file(kPairWithoutProof);
  file.set({"fencing"}, R"({"devices": [{}]})");
  const std::string text = with_witness(file.text(), kWitnessNodes, "/dev/w", {});
  EXPECT_EQ(parse_config_text(text)["takeover"]["automatic"], false);
  EXPECT_TRUE(text.contains("// kept"));
}

TEST(LioWwid, HasTheSerialNumbersDigits) {
  EXPECT_EQ(block::lio_wwid("0A1b2c3d-4e5f-6071-8293-a4b5c6d7e8f9"), "360014050a1b2c3d4e5f60718293a4b5c");
  EXPECT_EQ(block::lio_wwid("lun-1"), "360014051000000000000000000000000");
}

}  // namespace
}  // namespace hapair::cli
