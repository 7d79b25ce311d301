#include <gtest/gtest.h>

#include "agent/base/os/folders.h"
#include "agent/types/smb/include_rules.h"
#include "agent/types/smb/included_shares.h"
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
  EXPECT_TRUE(
      text.ends_with("[Team Files]\npath = " + folder / "a/b" +
                     "\nread only = yes\nbrowseable = no\nvalid users = "
                     "\"@LAB\\Domain Users\" \"bob\"\n"
                     "invalid users =\nread list = S-1-1-0\nwrite list = \"bob\"\nhosts allow =\nhosts deny =\n"))
      << text;
  EXPECT_TRUE(std::filesystem::is_directory(folder / "docs"));
}

TEST(Shares, AKnownFolderIsNotCreatedAgain) {
  const test::TempFolder folder;
  const Settings settings =
      server_with({{"directory", folder.path()}, {"shares", "docs\nplans:team/plans\ninner:docs/inner\nfresh"}});
  const KnownFolders known{"docs", "team/plans", "unshared"};
  const std::string text = samba_config(settings, {}, known).value();
  EXPECT_EQ(names_in(folder.path()), std::vector<std::string>{"fresh"});
  for (const char* section : {"[docs]", "[plans]", "[inner]"}) EXPECT_FALSE(text.contains(section)) << text;
  EXPECT_TRUE(text.contains("[fresh]"));
  EXPECT_TRUE(text.contains("# unresolved: the share docs is not served")) << text;
  EXPECT_EQ(folder_record(folder.path(), parse_smb_server(settings).shares, known), "docs\nteam/plans\nfresh\n");
}

// The folder of each share in this output of testparm.
std::map<std::string, std::string> included_folders(const std::string& parsed, const Settings& settings) {
  std::map<std::string, std::string> folders;
  for (const IncludedShare& share : included_shares(parse_smb_server(settings), {"", "\n[global]\n" + parsed}))
    folders[share.name] = share.folder;
  return folders;
}

TEST(IncludedShares, HaveTheFolderThatContainsAllTheirFiles) {
  const std::map<std::string, std::string> expected{{"plain", "/d/a"}, {"upward", "/etc"}, {"relative", "/var/x"},
                                                    {"users", "/d/u"}, {"sibling", "/"},   {"homes", ""}};
  EXPECT_EQ(included_folders("[plain]\npath = /d/a/\n[upward]\npath = /d/../etc\n[relative]\npath = var/x\n"
                             "[users]\npath = /d/u/%U/files\n[sibling]\npath = /d%U\n[homes]\n",
                             server_with({})),
            expected);
}

TEST(IncludedShares, InheritFromTheGlobalSection) {
  EXPECT_EQ(included_folders("path = /var/x\n[heir]\n", server_with({})).at("heir"), "/var/x");
  EXPECT_EQ(
      included_folders("template homedir = /d/homes/%U\n[homes]\n", server_with({{"realm", "ad.test"}})).at("homes"),
      "/d/homes");
}

TEST(IncludedShares, LeaveOutThoseWithoutFilesAndThePoolsOwn) {
  EXPECT_TRUE(included_folders("[Docs]\npath = /var/x\n[off]\navailable = No\npath = /var/x\n"
                               "[printer]\npath = /var/x\nprintable = Yes\n[proxy]\nmsdfs proxy = \\a\\b\npath = /x\n",
                               server_with({}))
                  .empty());
}

TEST(IncludedSettings, ThatCannotApplyAreRefusedByName) {
  const SmbServer server = parse_smb_server(server_with({{"shares", "Team Büro(user=al)"}, {"clients", "10.0.0.1"}}));
  const std::map<std::string, std::vector<std::string>> refused{
      {"[globals]",
       {"Bind Interfaces Only = true", "smb ports = 139", "private dir = /x", "passdb backend = tdbsam:/x",
        "security = ads", "include = registry", "registry shares = yes", "config file = /x",
        "username map = /etc/samba/users", "hosts deny = a"}},
      {"[other]", {"include = /x/%U.conf", "include = /missing", "include = relative"}},
      {"[teamBÜRO] ; note", {"writeable = no", "directory = /x", "valid users = bob", "copy = other"}}};
  for (const auto& [title, lines] : refused) {
    for (const std::string& line : lines) {
      const std::vector<std::string> found =
          refused_settings(server, "/d", (title + "\n").append(line).append("\n[last]\nallow hosts = b\n"));
      ASSERT_EQ(found.size(), 1U) << line;
      EXPECT_TRUE(found.front().starts_with(shown(line))) << found.front();
    }
  }
}

TEST(IncludedSettings, OfAUsualServerAreAccepted) {
  const std::string text =
      "workgroup = HOME\nserver role = standalone server\ninterfaces = eth0\nbind interfaces only = no\n"
      "smb ports = 139 445\npassdb backend = tdbsam\ninclude = /d/on-pool.conf\n"
      "[docs]\nvalid users = al\ncomment = a \\\npath = /x\n[\xff]\npath = /d/x\nread only = yes\n";
  EXPECT_EQ(refused_settings(parse_smb_server(server_with({})), "/d", text), std::vector<std::string>());
  EXPECT_EQ(refused_settings(parse_smb_server(server_with({{"realm", "ad.test"}})), "/d", text).size(), 2U);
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
