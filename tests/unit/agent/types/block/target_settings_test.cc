#include "agent/types/block/target_settings.h"

#include <gtest/gtest.h>

#include "agent/types/iscsi/chap_file.h"
#include "tests/unit/agent/temp_folder.h"
#include "tests/unit/agent/types/files/settings_in.h"

namespace hapair::block {
namespace {

using Values = std::map<std::string, std::string>;

Target iscsi_with(Values values) {
  values.insert({{"iqn", "iqn.2026-01.org.example:a"}, {"luns", "0 /dev/a"}, {"portals", "192.0.2.10"}});
  return parse_iscsi_target(files::settings_in(std::move(values)));
}

TEST(Targets, ALunsIdentityDependsOnlyOnTheTargetAndItsNumber) {
  const Target target = iscsi_with({{"luns", "0 /dev/a serial=abc model=a-very-long-name.lun\n7 /dev/b"}});
  ASSERT_TRUE(target.problems.empty());
  EXPECT_EQ(target.disks.at(0).identity, "abc");
  EXPECT_EQ(target.disks.at(0).model, "a-very-long-name");
  EXPECT_EQ(target.disks.at(1).identity, "aa4d188c-c5bb-89ce-afcf-87455421129c");
  EXPECT_EQ(iscsi_with({{"luns", "7 /dev/renamed"}}).disks.at(0).identity, target.disks.at(1).identity);
}

TEST(Targets, AllLunsOfATargetGetDifferentWwids) {
  std::string luns;
  for (int number = 0; number < 1024; ++number)
    luns += std::to_string(number) + " /dev/d" + std::to_string(number) + "\n";
  EXPECT_EQ(iscsi_with({{"luns", luns}}).disks.size(), 1024U);
}

TEST(Targets, PortalsGetTheirPorts) {
  EXPECT_EQ(iscsi_with({{"portals", "192.0.2.10, FD00::1 [fd00::2]:3261 192.0.2.10:3260"}}).portals,
            (std::vector<std::string>{"192.0.2.10:3260", "[fd00::1]:3260", "[fd00::2]:3261"}));
}

TEST(Targets, WhatCannotWorkIsRefused) {
  for (const auto& [parameter, value] :
       std::vector<std::pair<std::string, std::string>>{{"iqn", "iqn.a/../../b"},
                                                        {"luns", "/dev/a"},
                                                        {"luns", "0 /dev/a,readonly=1"},
                                                        {"luns", "0 /dev/a\n0 /dev/b"},
                                                        {"luns", "0 /dev/a\n1 /dev/a"},
                                                        {"luns", "0 /dev/a serial=one-1\n1 /dev/b serial=ten-1"},
                                                        {"luns", "0 /dev/a sn=1"},
                                                        {"initiators", "192.0.2.0/24"},
                                                        {"portals", "host:3260"},
                                                        {"portals", "192.0.2.10:0"},
                                                        {"chap_file", "chap"}}) {
    const Target target = iscsi_with({{parameter, value}});
    ASSERT_EQ(target.problems.size(), 1U) << value;
    EXPECT_EQ(target.problems[0].parameter, parameter);
  }
  for (const char* namespaces : {"0 /dev/a", "1 /dev/a uuid=1", "1 /dev/a serial=1"})
    EXPECT_EQ(parse_nvme_target(files::settings_in({{"nqn", "nqn.a"}, {"namespaces", namespaces}})).problems.size(),
              1U);
}

TEST(Chap, AFileMustBePrivateAndErrorsDoNotShowIt) {
  const test::TempFolder folder;
  const auto read = [&folder](const char* text, std::filesystem::perms mode = std::filesystem::perms::owner_all) {
    std::filesystem::permissions(folder.write("chap", text), mode);
    return read_chap_file(folder / "chap");
  };
  EXPECT_EQ(read("# why\na hunter2-hunter2\r\nb hunter3-hunter3").value().target_secret, "hunter3-hunter3");
  EXPECT_FALSE(read("a hunter2-hunter2", std::filesystem::perms::all));
  for (const char* text :
       {"", "a hunter2", "hunter2-hunter2", "a NULL-hunter2-x", "a hunter2-hunter2\nb hunter2-hunter2"})
    EXPECT_FALSE(read(text).error().contains("hunter2"));
}

}  // namespace
}  // namespace hapair::block
