#include "agent/tools/cli/apply/dashboard_edit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "agent/tools/cli/apply/pair_file.h"

namespace hapair::cli {
namespace {

TEST(DashboardEditTest, TheFirstUserBringsTlsAndLaterOnesChangeNothingElse) {
  const std::string first =
      with_dashboard_user("{\n  // mine\n  \"pair\": \"p\"\n}", {"anna", "A", false, "", {"alpha"}});
  EXPECT_THAT(first, testing::HasSubstr("// mine"));
  nlohmann::json expected = nlohmann::json::parse(R"({"certificate": "/etc/hapair/dashboard.crt", "address": "0.0.0.0",
      "certificate_key": "/etc/hapair/dashboard.key", "port": 7443, "hosts": ["alpha"], "actions": true,
      "users": {"anna": "A"}})");
  EXPECT_EQ(parse_config_text(first)["dashboard"], expected);
  const std::string second = with_dashboard_user(first, {"ben", "B", true, "", {"alpha"}});
  expected["users"]["ben"] = "B";
  expected["viewers"] = {"ben"};
  EXPECT_EQ(parse_config_text(second)["dashboard"], expected);
  EXPECT_TRUE(parse_config_text(without_dashboard_user(second, "ben").value())["dashboard"]["viewers"].empty());
  EXPECT_FALSE(without_dashboard_user(first, "anna"));
  EXPECT_FALSE(without_dashboard_user(second, "carl"));
}

TEST(DashboardEditTest, NobodyGainsRightsByAccident) {
  const auto viewers = [](const std::string& text) { return parse_config_text(text)["dashboard"]["viewers"].dump(); };
  const std::string second = with_dashboard_user(R"({"dashboard": {"users": {"ben": "B"}}})", {"anna", "A"});
  EXPECT_EQ(viewers(second), R"(["ben"])");
  EXPECT_EQ(viewers(with_dashboard_user(second, {"ben", "new password"})), R"(["ben"])");
  EXPECT_EQ(viewers(with_dashboard_user(second, {.name = "ben", .hash = "B", .may_act = true})), "[]");
}

TEST(DashboardEditTest, ALocalDashboardStaysLocal) {
  const auto changed = [](const char* text) {
    return parse_config_text(with_dashboard_user(text, {"anna", "A"}))["dashboard"];
  };
  EXPECT_EQ(changed(R"({"dashboard": {"users": {"anna": "old"}}})").dump(), R"({"users":{"anna":"A"}})");
  EXPECT_EQ(changed(R"({"dashboard": {"address": "127.0.0.1"}})")["address"], "127.0.0.1");
}

TEST(DashboardEditTest, KeepsAnAdministratorsCertificateAndAddress) {
  const auto file = parse_config_text(with_dashboard_user(
      R"({"dashboard": {"address": "192.0.2.1", "certificate": "/c", "actions": false}})", {"anna", "A"}));
  EXPECT_EQ(file["dashboard"], nlohmann::json::parse(R"({"address": "192.0.2.1", "certificate": "/c", "actions": false,
      "users": {"anna": "A"}})"));
}

}  // namespace
}  // namespace hapair::cli
