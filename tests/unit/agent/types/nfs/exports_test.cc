#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "agent/types/nfs/export_table.h"
#include "agent/types/nfs/nested_exports.h"
#include "agent/types/nfs/nfs_options.h"
#include "agent/types/nfs/unchecked_folders.h"
#include "tests/unit/agent/temp_folder.h"
#include "tests/unit/agent/types/files/settings_in.h"

namespace hapair::files {
namespace {

NfsExports parse(const std::string& parameter, const std::string& value) {
  return parse_exports(settings_in({{"directory", "/d/"}, {parameter, value}}));
}

std::string text_of(const NfsExports& parsed) {
  std::string text;
  for (const NfsExport& entry : parsed.exports) text += export_text(entry) + ";";
  return text;
}

TEST(Exports, LinesHaveTheMeaningOfExports5) {
  for (const auto& [line, expected] : std::map<std::string, std::string>{
           {"/d/a 10.1.0.5(rw) 10.1.0.6", "/d/a 10.1.0.5(rw) 10.1.0.6(ro);"},
           {"/d/a/ -rw,all_squash  @staff *.Example.ORG(ro) # why",
            "/d/a *.example.org(rw,all_squash,ro) @staff(rw,all_squash);"},
           {"\"/d/my files\" [FD00:0::]/60(rw, anonuid=-2)", "/d/my\\040files fd00::/60(rw,anonuid=-2);"},
           {"/d/a\\040#b 10.1.0.0/255.255.0.0(ro),host", "/d/a\\040\\043b host(ro) 10.1.0.0/16(ro);"},
           {"# none\n/d/a *(ro)\n\n/d/a 10.1.0.5(rw)", "/d/a 10.1.0.5(rw) *(ro);"}}) {
    const NfsExports parsed = parse("exports", line);
    EXPECT_EQ(text_of(parsed), expected);
    EXPECT_TRUE(parsed.problems.empty()) << line;
  }
}

TEST(Exports, WhatCannotWorkExportsNothingAndHasARemedy) {
  for (const auto& [line, remedy] :
       std::map<std::string, std::string>{{"/d/a 10.1.0.0/24 (rw)", "without a space"},
                                          {"/d/a 10.1.0.0/24 -rw", "without a space"},
                                          {"/d/a", "name its clients"},
                                          {"/d/../etc *(rw)", "a folder below it"},
                                          {"/data *(rw)", "a folder below it"},
                                          {"/d/a\\012/etc *(rw)", "a folder below it"},
                                          {"\"/d/a *(rw)", "a folder below it"},
                                          {"/d/.hapair-nfs *(rw)", "belongs to hapair"},
                                          {"/d/a *(rw", "is missing"},
                                          {"/d/a *(no_root_sqash)", "did you mean \"no_root_squash\""},
                                          {"/d/a *(rw=1)", "takes no value"},
                                          {"/d/a *(anonuid=nobody)", "needs a number"},
                                          {"/d/a *(rw /etc *)", "not an export option"},
                                          {"/d/a *(sec=krb5p)", "no Kerberos"},
                                          {"/d/a 10.1.0.*(rw)", "192.0.2.0/24"},
                                          {"/d/a 10.1.0.256(rw)", "192.0.2.0/24"},
                                          {"/d/a 10.1.0.0/33(rw)", "192.0.2.0/24"},
                                          {"/d/a a\\b(rw)", "is not a client"}}) {
    const NfsExports parsed = parse("exports", line);
    ASSERT_EQ(parsed.problems.size(), 1U) << line;
    EXPECT_TRUE(parsed.problems[0].text.contains(remedy)) << parsed.problems[0].text;
    EXPECT_EQ(text_of(parsed), "");
  }
  EXPECT_TRUE(parse("exports", "/d/a *(fsid=3)\n/d/b *(fsid=3)").problems.at(0).text.contains("fsid=3 too"));
  EXPECT_TRUE(parse("exports", "/d/a *(rw) *(ro)").problems.at(0).text.contains("listed twice"));
}

TEST(Exports, ClientsKeepTheirMeaning) {
  for (const char* clients : {"*(fsid=0x10)", "*(squash_uids=0-15,20,30-40,ro)"})
    EXPECT_TRUE(parse("clients", clients).problems.empty()) << clients;
  EXPECT_EQ(parse("clients", "10.1.0.5,10.1.0.6, fd00::/60\n*").exports.at(0).clients.size(), 4U);
  for (const char* clients : {"10.1.0.0/24 (ro)", "10.1.0.0/24 -ro"}) {
    const NfsExports parsed = parse("clients", clients);
    EXPECT_FALSE(parsed.exports.at(0).clients.at(0).may_write());
    EXPECT_TRUE(parsed.problems.at(0).tolerated);
  }
  for (const char* clients : {"(ro) 10.1.0.5", "10.1.0.5(ro"}) EXPECT_EQ(text_of(parse("clients", clients)), "");
}

// The clients above the last export that get around its list.
std::string bypasses(const std::string& lines, const std::vector<std::string>& mount_points = {}) {
  const std::vector<NfsExport> exports = parse("exports", lines).exports;
  std::string hosts;
  for (const Bypass& bypass : NestedExports(exports, mount_points).bypasses_of(exports.back()))
    hosts += bypass.client->host.text + ";";
  return hosts;
}

TEST(NestedExports, FindsWhoGetsMoreThroughAnExportAbove) {
  for (const auto& [above, folder, expected] : std::vector<std::array<std::string, 3>>{
           {"10.1.0.0/16(rw)", "10.1.2.3(rw)", "10.1.0.0/16;"},
           {"10.1.0.0/16(rw)", "*(ro)", "10.1.0.0/16;"},
           {"10.1.0.0/16(rw)", "10.1.0.0/16(rw) 10.1.2.3(ro)", "10.1.0.0/16;"},
           {"10.1.0.0/16(rw)", "10.1.0.0/16(rw) desk(ro)", "10.1.0.0/16;"},
           {"10.1.0.5(rw,no_root_squash) 10.1.0.6(rw)", "*(rw)", "10.1.0.5;"},
           {"10.1.0.5(rw)", "10.1.0.5(rw,all_squash)", "10.1.0.5;"},
           {"desk(ro)", "10.1.0.0/16(rw)", "desk;"},
           {"10.1.0.0/16(ro)", "10.0.0.0/8(ro) 10.1.2.3(rw)", ""},
           {"10.1.0.0/16(rw) 10.1.2.3(ro) desk(ro)", "10.1.0.0/16(rw) 10.1.2.3(ro) desk(ro)", ""},
           {"10.1.0.0/16(rw)", "10.1.0.0/16(rw) 10.2.0.1(ro) @guests(ro) *(ro)", ""},
           {"backup(rw)", "backup(rw) desk(ro) 10.1.0.0/16(ro)", ""}}) {
    EXPECT_EQ(bypasses(std::string("/d ").append(above).append("\n/d/a/b ").append(folder)), expected)
        << above << folder;
  }
  EXPECT_EQ(bypasses("/d/a *(rw)\n/d/ab 10.1.0.5(ro)"), "");
}

TEST(NestedExports, OnlyCrossmntLeadsIntoAnotherFileSystem) {
  EXPECT_EQ(bypasses("/d *(rw)\n/d/a/b 10.1.0.5(ro)", {"/d"}), "*;");
  EXPECT_EQ(bypasses("/d *(rw)\n/d/a/b 10.1.0.5(ro)", {"/d", "/d/a"}), "");
  EXPECT_EQ(bypasses("/d *(rw)\n/d/a 10.1.0.5(ro,mountpoint)"), "");
  EXPECT_EQ(bypasses("/d *(rw,crossmnt)\n/d/a 10.1.0.5(ro,mountpoint)"), "*;");
  EXPECT_EQ(bypasses("/d *(rw,crossmnt)\n/d/a *(ro,mountpoint)"), "");
}

TEST(ExportTable, OnlyFoldersThatAnEarlierReleaseHasServedStayUnchecked) {
  for (const bool was_served : {false, true}) {
    const test::TempFolder folder;
    const std::string& top = folder.path();
    for (const char* name : {"first one", "later", "state/nfsdcld"}) std::filesystem::create_directories(folder / name);
    const auto checks = [&](const std::string& lines) {
      const Settings settings = settings_in({{"directory", top}, {"clients", "10.1.0.5"}, {"exports", lines}});
      std::vector<bool> checked;
      for (const NfsExport& entry : resolve_exports(settings, unchecked_folders(folder / "state", settings)).exports)
        checked.push_back(last_of(entry.clients.at(0).options, "subtree_check", "no_subtree_check") == "subtree_check");
      return checked;
    };
    const std::string first = top + "/first\\040one *(rw)\n";
    if (was_served) std::ofstream(folder / "state/nfsdcld/main.sqlite").put('x');
    EXPECT_EQ(checks(first), (std::vector{false, !was_served}));
    std::ofstream(folder / "state/nfsdcld/main.sqlite").put('x');
    EXPECT_EQ(checks(first + top + "/later *(rw)"), (std::vector{false, !was_served, true}));
    EXPECT_EQ(checks((top + "/first\\040one *(subtree_check)\n").append(top).append("/later *(no_subtree_check)")),
              (std::vector{false, true, false}));
  }
}

TEST(ExportTable, AFolderWithTheOptionMountpointMustBeOne) {
  const test::TempFolder folder;
  std::filesystem::create_directory(folder / "a");
  const ExportTable table =
      resolve_exports(settings_in({{"directory", folder.path()}, {"exports", folder / "a" + " *(mp)"}}));
  EXPECT_TRUE(table.exports.empty());
  EXPECT_TRUE(table.problems.at(0).contains("no file system is mounted"));
}

// The fsid is part of the clients' file handles. The second one is FNV-1a of "/a".
TEST(ExportTable, FileHandlesDependOnlyOnTheFolder) {
  const test::TempFolder folder;
  const std::string& top = folder.path();
  std::filesystem::create_directory(folder / "a");
  std::filesystem::create_directory_symlink("/etc", folder / "link");
  const std::string lines = top + " 10.1.0.5(rw)\n" + top + "/a localhost(rw)\n" + top + "/link *\n" + top + "/gone *";
  const ExportTable table = resolve_exports(settings_in({{"directory", top}, {"exports", lines}}));
  ASSERT_EQ(table.exports.size(), 2U);
  EXPECT_EQ(export_text(table.exports[0]), top + " 10.1.0.5(sync,no_subtree_check,fsid=1,rw)");
  EXPECT_TRUE(export_text(table.exports[1])
                  .contains("/a 127.0.0.1(sync,subtree_check,fsid=0880948edeab1be9-5aa073305546ddad,rw)"));
  ASSERT_EQ(table.problems.size(), 2U);
  EXPECT_TRUE(table.problems[0].contains("symbolic link"));
  EXPECT_TRUE(table.problems[1].contains("create it"));
}

TEST(ExportTable, DifferencesFromMountdAndTheKernelAreFound) {
  const std::string wanted = "# refused: x\n/d/a\\040b 10.1.0.5(sync,ro)\n";
  const std::string etab = "/d/a\\040b\t10.1.0.5(ro,sync,root_squash,sec=sys,ro)\n";
  EXPECT_EQ(export_difference(wanted, etab, "#path\n/d\t10.1.0.5(ro,v4root)\n/d/a\\040b/child\t10.1.0.5(ro)\n"), "");
  EXPECT_TRUE(export_difference(wanted, "", "").contains("is not exported"));
  EXPECT_TRUE(export_difference(wanted, "/d/a\\040b\t10.1.0.5(rw)\n", "").contains("other options"));
  EXPECT_TRUE(export_difference(wanted, etab + "/etc\t*(ro)\n", "").contains("not configured"));
  EXPECT_TRUE(export_difference(wanted, etab, "/d/a\\040b\t10.1.0.5(rw)\n").contains("the kernel exports"));
}

}  // namespace
}  // namespace hapair::files
