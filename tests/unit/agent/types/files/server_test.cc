#include <gmock/gmock.h>

#include "agent/types/files/server_agent.h"
#include "agent/types/smb/live_shares.h"
#include "agent/types/smb/pool_accounts.h"

namespace hapair::files {
namespace {

using testing::ElementsAre;

TEST(ServerMounts, OnlyThoseThatCouldBeAnotherPoolsAreDropped) {
  const std::vector<agent::MountEntry> table{
      {"8:1", "/", "ext4", ""},         {"8:2", "/usr", "ext4", ""},         {"8:3", "/var", "ext4", ""},
      {"0:5", "/run", "tmpfs", ""},     {"8:1", "/etc/hosts", "ext4", ""},   {"8:16", "/srv/a", "xfs", ""},
      {"0:40", "/srv/a/c", "zfs", ""},  {"8:32", "/srv/ab", "xfs", ""},      {"0:41", "/srv/ab/c", "tmpfs", ""},
      {"0:42", "/run/tank", "zfs", ""}, {"8:48", "/usr/local/b", "xfs", ""}, {"0:43", "/run/user", "tmpfs", ""}};
  EXPECT_THAT(foreign_mounts(table, {"nfs", "/srv/a", "/var/lib/nfs", "/var/lib/nfs/pool"}),
              ElementsAre("/usr/local/b", "/run/tank", "/srv/ab/c", "/srv/ab"));
}

TEST(ServerNames, KeepTheNodesSearchList) {
  EXPECT_EQ(relayed_resolv_conf("nameserver 10.0.0.1\ndomain old\nsearch a b\noptions rotate ndots:2", "alpha.c"),
            "nameserver 127.0.0.1\noptions ndots:2\nsearch a b\n");
  EXPECT_EQ(relayed_resolv_conf("", "alpha.c"), "nameserver 127.0.0.1\nsearch c\n");
  EXPECT_EQ(relayed_resolv_conf("", "alpha"), "nameserver 127.0.0.1\nsearch .\n");
}

TEST(ServerReload, FailsOnlyForANewRefusal) {
  EXPECT_EQ(new_refusal("# refused: a\n/x\n", "# refused: a\n# unresolved: c\n/y\n"), "");
  EXPECT_EQ(new_refusal("# refused: ab\n", "# refused: a\n"), "a");
}

TEST(ServerReload, ClosesOnlySharesWhoseRightsHaveChanged) {
  const ShareChanges changes = share_changes(
      "\n[global]\n[a]\nread only = No\n[b]\npath = /b\n[c]\npath = /c\n[d]\npath = /d\n"
      "[f]\nread only = No\n[g]\nforce user = x\n",
      "\n[global]\n[a]\n[b]\npath = /b\nvalid users = u\n[d]\npath = /d\ncomment = new\n[e]\npath = /e\n"
      "[f]\nread list = S-1-1-0\n[g]\nforce user = x\nvalid users = u\n");
  EXPECT_FALSE(changes.hosts);
  EXPECT_THAT(changes.closed, ElementsAre("a", "c", "g"));
  EXPECT_THAT(changes.rechecked, ElementsAre("b", "f"));
}

TEST(PoolAccounts, KeepTheirIdsAndHaveThisText) {
  PoolAccounts accounts;
  ASSERT_TRUE(accounts.add("bob", {"sales", "old"}) && accounts.add("al", {"sales"}) && accounts.add("bob", {"sales"}));
  ASSERT_TRUE(accounts.add("al", {}));
  const std::string text = "al:70003\nbob:70000\n@old:70002:\n@sales:70001:al,bob\n";
  EXPECT_EQ(accounts.text(), text);
  EXPECT_EQ(PoolAccounts::parse(text)->text(), text);
  EXPECT_EQ(accounts.group_with("root:x:0:\nsales:x:5:eve\n"),
            "root:x:0:\nal:*:70003:\nbob:*:70000:\nold:*:70002:\nsales:*:70001:al,bob\n");
  EXPECT_FALSE(accounts.passwd_with("bob:x:1000:1000:::\n").contains("1000"));
}

TEST(PoolAccounts, CannotBecomeRootOrAddALine) {
  for (const char* line : {"eve:0", "@g:0:eve", "eve", "@", "Eve:70000", "eve:70000:x", "@g:70000:a b"})
    EXPECT_FALSE(PoolAccounts::parse(line)) << line;
  for (const char* name : {"", "a:b", "a\nb", "-a", "Al", "1"}) EXPECT_FALSE(PoolAccounts().add(name, {})) << name;
  EXPECT_FALSE(PoolAccounts().add("al", {"al"}));
}

}  // namespace
}  // namespace hapair::files
