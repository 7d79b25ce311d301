#include <gtest/gtest.h>

#include "agent/types/smb/samba_config.h"
#include "agent/types/smb/smb_settings.h"
#include "tests/unit/agent/temp_folder.h"
#include "tests/unit/agent/types/files/settings_in.h"

namespace hapair::files {
namespace {

Settings server_with(std::map<std::string, std::string> values) {
  values.insert({{"directory", "/d"}, {"name", "office"}, {"shares", "docs"}});
  return settings_in(std::move(values));
}

TEST(Shares, BecomeSectionsWithTheirOwnFolders) {
  const test::TempFolder folder;
  const std::string text =
      samba_config(
          server_with({{"directory", folder.path()},
                       {"clients", "10.1.0.0/24, *.example.org"},
                       {"shares", "docs\nTeam Files : a/b (ro, hidden, user=@LAB\\Domain Users, writer=bob)"}}))
          .value();
  EXPECT_TRUE(text.contains("sync always = yes\n"));
  EXPECT_TRUE(text.contains("hosts allow = 127.0.0.1 10.1.0.0/24 .example.org\nhostname lookups = yes\n"));
  EXPECT_TRUE(text.ends_with("[Team Files]\npath = " + folder / "a/b" +
                             "\nread only = yes\nbrowseable = no\nvalid users = \"@LAB\\Domain Users\" \"bob\"\n"
                             "write list = \"bob\"\n"))
      << text;
  EXPECT_TRUE(std::filesystem::is_directory(folder / "docs"));
}

TEST(Shares, TextCannotAddASettingOrLeaveThePool) {
  for (const char* share : {"a]b", "a\rguest ok = yes", "%U", "a:%H", "a:../etc", "a:/etc", "a:.hapair-smb", "a:b\\",
                            "a(user=x\" \"y)", "a(user=x\\)", "a(guest ok=yes)", "a(ro) b", "Global", "homes", ":a"}) {
    const SmbServer server = parse_smb_server(server_with({{"shares", share}}));
    EXPECT_TRUE(server.shares.empty()) << share;
    EXPECT_EQ(server.problems.size(), 1U) << share;
  }
  EXPECT_EQ(parse_smb_server(server_with({{"shares", "büro\nBÜRO:other"}})).problems.size(), 1U);
  for (const char* parameter :
       {"directory", "name", "realm", "workgroup", "idmap", "id_range", "include", "clients", "durable"}) {
    const auto text = samba_config(server_with({{parameter, "/a.b\nguest ok = yes"}}));
    ASSERT_FALSE(text) << parameter;
    EXPECT_TRUE(text.error().starts_with(parameter)) << text.error();
  }
}

}  // namespace
}  // namespace hapair::files
