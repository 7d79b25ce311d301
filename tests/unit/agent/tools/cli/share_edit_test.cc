#include "agent/tools/cli/apply/share_edit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

using testing::ElementsAre;
using testing::StartsWith;

std::vector<ShareList> lists_of(const char* service, const char* agent, agent::ParameterList parameters = {}) {
  ResourceConfig resource;
  resource.provider = "hapair";
  resource.agent = agent;
  resource.parameters = std::move(parameters);
  return setup_of(service)->share_lists(resource, {{"iqn.used", 7}});
}

TEST(ShareEdit, KeepsTheOptionsAndCommentsOfOtherNfsClients) {
  const ShareList list = lists_of("nfs", "nfs-server").back();
  ConfigText file(R"j({"clients": "a(ro,secure), B(rw) # c, d\nc"})j");
  ShareEdit edit(file, {}, list);
  EXPECT_THAT(edit.entries(), ElementsAre("a(ro,secure)", "B(rw)", "c"));
  EXPECT_FALSE(edit.add("a(rw)"));
  EXPECT_FALSE(edit.remove("d"));
  EXPECT_TRUE(edit.remove("b"));
  EXPECT_TRUE(edit.add("e"));
  EXPECT_THAT(edit.entries(), ElementsAre("a(ro,secure)", "c", "e"));
  edit.save();
  EXPECT_EQ(file.text(), R"j({"clients": "a(ro,secure) # c, d\nc e"})j");
}

TEST(ShareEdit, RemovesOneLineOrAllLinesOfAnExport) {
  const ShareList list = lists_of("nfs", "nfs-server").front();
  ConfigText file("{}");
  ShareEdit edit(file, {}, list);
  for (const char* line : {"/p/x a(rw)", "/p/x b(ro)", "/p/x c", "/p/xy a", "/p/x c"}) EXPECT_TRUE(edit.add(line));
  EXPECT_TRUE(edit.remove("/p/x b(ro)"));
  EXPECT_THAT(edit.entries(), ElementsAre("/p/x a(rw)", "/p/x c", "/p/xy a"));
  EXPECT_TRUE(edit.remove("/p/x"));
  EXPECT_THAT(edit.entries(), ElementsAre("/p/xy a"));
}

TEST(ShareEdit, ClosesATargetWhenItsLastClientIsRemoved) {
  const ShareList list = lists_of("nvme", "nvme-target").back();
  ConfigText file(R"({"hosts": "*"})");
  ShareEdit edit(file, {}, list);
  EXPECT_TRUE(edit.is_open());
  EXPECT_TRUE(edit.add("nqn.a"));
  EXPECT_TRUE(edit.remove("nqn.a"));
  EXPECT_THAT(edit.entries(), ElementsAre("none"));
  EXPECT_TRUE(edit.add("nqn.b"));
  edit.save();
  EXPECT_EQ(file.text(), R"({"hosts": "nqn.b"})");
}

// Runs one command on a list of strings, as a new process would. Returns the list's new lines.
std::vector<std::string> after(const char* service, const char* agent, const char* iqn,
                               const std::vector<std::string>& lines, const std::function<bool(ShareEdit&)>& command) {
  const std::string text = joined(lines, "\n");
  const ShareList list =
      lists_of(service, agent, {{"iqn", iqn}, {"luns", text}, {"exports", text}, {"directory", "/p"}}).front();
  ConfigText file(nlohmann::json{{list.parameter, lines}}.dump());
  ShareEdit edit(file, {}, list);
  EXPECT_TRUE(command(edit));
  edit.save();
  return nlohmann::json::parse(file.text()).at(std::string(list.parameter));
}

TEST(ShareEdit, NeverGivesANewLunTheNumberOrTheSerialOfARemovedOne) {
  const auto add = [](ShareEdit& edit) { return edit.add("/dev/b") && edit.add("/dev/b"); };
  const auto first = after("iscsi", "iscsi-target", "iqn.t", {"0 /dev/a"}, add);
  ASSERT_THAT(first, ElementsAre("0 /dev/a", StartsWith("1 /dev/b serial=")));
  const auto removed =
      after("iscsi", "iscsi-target", "iqn.t", first, [](ShareEdit& edit) { return edit.remove("/dev/b"); });
  ASSERT_THAT(removed, ElementsAre("0 /dev/a", "# removed: " + first[1]));
  const auto second = after("iscsi", "iscsi-target", "iqn.t", removed, add);
  ASSERT_THAT(second, ElementsAre("0 /dev/a", StartsWith("2 /dev/b serial=")));
  EXPECT_NE(first[1].substr(1), second[1].substr(1));
  EXPECT_THAT(after("iscsi", "iscsi-target", "iqn.used", {"0 /dev/a"}, add), ElementsAre("0 /dev/a", StartsWith("8 ")));
}

TEST(ShareEdit, GivesANewExportItsOwnIdAndKeepsThatWhenItsClientsChange) {
  const auto add = [](const char* line, bool replace) {
    return [=](ShareEdit& edit) { return edit.add(line, replace).has_value(); };
  };
  const auto first = after("nfs", "nfs-server", "", {"/p/old a"}, add("/p/x -rw a", false));
  ASSERT_THAT(first, ElementsAre("/p/old a", testing::MatchesRegex("/p/x -fsid=[0-9]{10},rw a")));
  EXPECT_NE(after("nfs", "nfs-server", "", {"/p/old a"}, add("/p/x -rw a", false)), first);
  EXPECT_EQ(after("nfs", "nfs-server", "", first, add("/p/x -rw a", false)), first);
  EXPECT_THAT(after("nfs", "nfs-server", "", first, add("/p/x b", true)),
              ElementsAre("/p/old a", first[1].substr(0, first[1].find(',')) + " b"));
  EXPECT_THAT(after("nfs", "nfs-server", "", {"/p/old a"}, add("/p/old b", false)),
              ElementsAre("/p/old a", "/p/old b"));
  EXPECT_THAT(after("nfs", "nfs-server", "", {"/p/old a"}, add("/p b", false)), ElementsAre("/p/old a", "/p b"));
}

TEST(ShareEdit, KeepsTheLineEndsOfTheFile) {
  const ShareList list = lists_of("smb", "smb-server").front();
  ConfigText file("{\"shares\": [\r\n\"a\"]\r\n}\r\n");
  ShareEdit edit(file, {}, list);
  EXPECT_TRUE(edit.add("b") && edit.add("c"));
  edit.save();
  EXPECT_EQ(file.text(), "{\"shares\": [\r\n\"a\",\r\n           \"b\",\r\n           \"c\"]\r\n}\r\n");
}

}  // namespace
}  // namespace hapair::cli
