#include "agent/types/access_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace hapair::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

PoolList pool_with(const char* agent, ParameterList parameters) {
  PoolList pools(1);
  pools[0].name = *PoolName::parse("p");
  ResourceConfig& resource = pools[0].resources.emplace_back();
  resource.provider = "hapair";
  resource.agent = agent;
  resource.parameters = std::move(parameters);
  resource.parameters.insert(resource.parameters.end(), {{"directory", "/d"}, {"name", "n"}});
  return pools;
}

AccessChange change_of(const char* agent, const char* parameter, const char* before, const char* after) {
  return access_change(pool_with(agent, {{parameter, before}}), pool_with(agent, {{parameter, after}}));
}

AccessChange nfs_change(const char* before, const char* after) {
  return change_of("nfs-server", "clients", before, after);
}

TEST(AccessChange, RefusesToRemoveAnEntryThatRestrictsAClient) {
  for (const char* entry : {"10.1.0.5(ro)", "10.1.0.128/25(ro)", "desk(ro)", "10.1.0.5(all_squash)"}) {
    const AccessChange change = nfs_change((std::string("10.1.0.0/24 ") + entry).c_str(), "10.1.0.0/24");
    EXPECT_THAT(change.refusals, ElementsAre(HasSubstr("through the entry for 10.1.0.0/24"))) << entry;
  }
  EXPECT_THAT(nfs_change("*(no_root_squash) @guests", "*(no_root_squash)").refusals, ElementsAre(HasSubstr("as root")));
  EXPECT_THAT(nfs_change("@all 10.1.0.5(ro)", "@all").refusals, ElementsAre(HasSubstr("could write /d")));
  EXPECT_THAT(change_of("nfs-server", "exports", "/d a(rw)\n/d/x a(ro)", "/d a(rw)").refusals,
              ElementsAre(HasSubstr("could write /d/x through the entry for a of /d")));
}

TEST(AccessChange, OffersNothingNewWithoutAListOfClients) {
  for (const auto& [agent, list, objects] : {std::array{"iscsi-target", "initiators", "luns"},
                                             {"nvme-target", "hosts", "namespaces"},
                                             {"smb-server", "clients", "shares"}}) {
    const bool is_smb = std::string_view(objects) == "shares";
    const char* one = is_smb ? "a" : "1 /dev/a";
    const char* two = is_smb ? "a\nb" : "1 /dev/a\n2 /dev/b";
    EXPECT_THAT(access_change({}, pool_with(agent, {{objects, one}})).refusals, ElementsAre(HasSubstr(list)));
    EXPECT_THAT(change_of(agent, objects, one, two).refusals, ElementsAre(HasSubstr(list)));
    EXPECT_THAT(change_of(agent, objects, two, one).refusals, IsEmpty());
    EXPECT_THAT(access_change({}, pool_with(agent, {{objects, one}, {list, "*"}})).refusals, IsEmpty());
  }
}

TEST(AccessChange, IsSilentIfNobodyGainsARight) {
  for (const auto& [before, after] : {std::pair{"10.1.0.0/24 10.2.0.5(ro)", "10.1.0.0/24"},
                                      {"10.1.0.0/24 10.1.0.5", "10.1.0.0/24"},
                                      {"10.1.0.0/24", "10.1.0.0/24 10.1.0.128/25(ro)"},
                                      {"10.1.0.0/24", "10.1.0.0/25"},
                                      {"10.1.0.0/24 10.1.0.5(ro)", "10.1.0.0/24 10.1.0.0/28(ro)"},
                                      {"10.1.0.0/24(ro) desk", "desk"},
                                      {"desk(ro) lab", "lab"},
                                      {"*", "* desk"}}) {
    const AccessChange change = nfs_change(before, after);
    EXPECT_THAT(change.refusals, IsEmpty()) << before;
    EXPECT_THAT(change.widenings, IsEmpty()) << before;
  }
}

TEST(AccessChange, NamesWhatWasAskedFor) {
  EXPECT_THAT(nfs_change("10.1.0.0/24(ro)", "10.1.0.0/24(ro) 10.1.0.5").widenings,
              ElementsAre("p: 10.1.0.5 may now write /d"));
  const AccessChange replaced = nfs_change("* 10.1.0.5(ro)", "* 10.1.0.0/24");
  EXPECT_THAT(replaced.refusals, IsEmpty());
  EXPECT_THAT(replaced.widenings, ElementsAre("p: 10.1.0.5 may now write /d"));
  EXPECT_THAT(change_of("smb-server", "shares", "docs(ro,user=alice)", "docs(ro,writer=bob)").widenings,
              ElementsAre("p: bob may now read and write the share docs", "p: every user may now read the share docs"));
  EXPECT_THAT(change_of("smb-server", "clients", "10.1.0.5", "*").widenings,
              ElementsAre("p: every host may now connect to the server"));
  EXPECT_THAT(change_of("nvme-target", "hosts", "nqn.a", "nqn.a nqn.b").widenings,
              ElementsAre("p: nqn.b may now read and write the disks"));
  EXPECT_THAT(change_of("iscsi-target", "chap_file", "/etc/chap", "").widenings,
              ElementsAre("p: every host may now skip CHAP for the disks"));
}

}  // namespace
}  // namespace hapair::agent
