#include "agent/tools/cli/apply/share_edit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

std::vector<ShareList> lists_of(const char* service, const char* agent, agent::ParameterList parameters = {}) {
  ResourceConfig resource;
  resource.provider = "hapair";
  resource.agent = agent;
  resource.parameters = std::move(parameters);
  return setup_of(service)->share_lists(resource);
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
  EXPECT_THAT(file.text(), HasSubstr("# c, d"));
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
  EXPECT_EQ(file.text(), R"({"hosts": "none"})");
  EXPECT_TRUE(edit.add("nqn.b"));
  EXPECT_EQ(file.text(), R"({"hosts": "nqn.b"})");
}

TEST(ShareEdit, GivesANewLunItsOwnIdentityEvenWithAnOldNumber) {
  const auto with_lun = [](const std::string& device) {
    const ShareList list = lists_of("iscsi", "iscsi-target", {{"iqn", "iqn.t"}, {"luns", "0 /dev/a"}}).front();
    ConfigText file(R"({"luns": ["0 /dev/a"]})");
    ShareEdit edit(file, {}, list);
    EXPECT_TRUE(edit.add(device) && edit.add(device));
    EXPECT_THAT(edit.entries(), ElementsAre("0 /dev/a", StartsWith("1 " + device + " serial=")));
    return edit.entries().back().substr(device.size() + 2);
  };
  EXPECT_EQ(with_lun("/dev/b"), with_lun("/dev/b"));
  EXPECT_NE(with_lun("/dev/b"), with_lun("/dev/c"));
}

}  // namespace
}  // namespace hapair::cli
