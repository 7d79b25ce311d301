#include "agent/storage/tool_output.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/types/other/md_output.h"
#include "agent/types/zfs/zfs_output.h"

namespace hapair::agent {
namespace {

using testing::ElementsAre;

TEST(ToolOutput, RowsKeepEmptyFields) {
  EXPECT_THAT(rows_in("  |/dev/sdc\n  files|[unknown]|id\n", '|'),
              ElementsAre(ElementsAre("", "/dev/sdc", ""), ElementsAre("files", "[unknown]", "id")));
}

TEST(ToolOutput, TopLevelVdevsIncludeLogsButNoCachesOrSpares) {
  EXPECT_EQ(top_level_vdevs_in("config:\n\n\tNAME  STATE READ WRITE CKSUM\n\tcache  ONLINE 0 0 0\n"
                               "\t  mirror-0  ONLINE\n\t    sda  ONLINE\n\t    sdb  ONLINE\n\t  sdc  ONLINE\n"
                               "\tlogs\t\n\t  sdd  FAULTED\n\tcache\n\t  sde  ONLINE\n\tspares\n\t  sdf  AVAIL\n"),
            3U);
}

TEST(ToolOutput, ARaidzNeedsAllItsDisksExceptTheParity) {
  const std::string disk = "type: 'disk'\n";
  const std::string raidz = "version: 5000\ntype: 'raidz'\nnparity: 1\n" + disk + disk + disk;
  const auto needed = [](const std::string& text) { return zfs_label_in(text).value_or(ZfsLabel()).needed_leaves; };
  EXPECT_EQ(needed(raidz), 2U);
  EXPECT_EQ(needed(raidz + "type: 'replacing'\n" + disk + disk), 3U);
  EXPECT_EQ(needed("version: 5000\ntype: 'mirror'\n" + disk + disk + disk), 1U);
}

TEST(ToolOutput, CacheDevicesAndSparesAreNotPartOfAZfsPool) {
  EXPECT_THAT(vdev_paths_in("cache\n\tmirror-0\t1G\n\t/dev/sda1\t-\n\t/dev/my disk\t-\nlogs    -    -\n\t/dev/sdc1\t-\n"
                            "cache    -    -\n\t/dev/nvme0n1p1\t-\nspare    -    -\n\t/dev/sde1\t-\n"),
              ElementsAre("/dev/sda1", "/dev/my disk", "/dev/sdc1"));
}

TEST(ToolOutput, SignaturesKeepTheirSpaces) {
  const auto found = signatures_in("DEVNAME=/dev/sda\nPTTYPE=gpt\n\nDEVNAME=/dev/sda1\nLABEL=my\\ tank\nUUID_SUB=7\n");
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].partition_table, "gpt");
  EXPECT_EQ(found[1].label, "my tank");
  EXPECT_EQ(found[1].member_uuid, "7");
}

TEST(ToolOutput, AZfsLabelListsOnlyTheDisksInService) {
  const auto label = zfs_label_in(R"(LABEL 0
    version: 5000
    state: 0
    guid: 11
    vdev_children: 2
    vdev_tree:
        type: 'mirror'
        guid: 10
        children[0]:
            type: 'disk'
            guid: 11
        children[1]:
            type: 'disk'
            guid: 12
            faulted: 1
        children[2]:
            type: 'disk'
            guid: 13
    labels = 0 1 2 3
)");
  ASSERT_TRUE(label);
  EXPECT_THAT(label->leaves, ElementsAre("11", "13"));
  EXPECT_EQ(label->top_level_vdevs, 2U);
  EXPECT_FALSE(label->destroyed);
  EXPECT_FALSE(zfs_label_in("failed to unpack label 0\n"));
}

TEST(ToolOutput, TheZfsLabelOfAReplacedDiskHasNoTransactionGroup) {
  const std::string tree = "    vdev_tree:\n        type: 'disk'\n        guid: 11\n        create_txg: 0\n";
  EXPECT_TRUE(zfs_label_in("    version: 5000\n    txg: 0\n" + tree).value_or(ZfsLabel{}).detached);
  EXPECT_FALSE(zfs_label_in("    version: 5000\n    txg: 106\n" + tree).value_or(ZfsLabel{.detached = true}).detached);
}

TEST(ToolOutput, AnArraysUuidMayBeOnAContinuationLine) {
  const std::string file =
      "# ARRAY /dev/md1 UUID=00\nARRAY /dev/md10 UUID=ff\n\nARRAY /dev/md1 level=1\n  UUID=AB:cd\n";
  EXPECT_EQ(array_uuid_in(file, "/dev/md1"), plain_uuid("ab-cd"));
  EXPECT_EQ(array_uuid_in(file, "/dev/md2"), "");
}

TEST(ToolOutput, ASpareDoesNotStandInForAnActiveMember) {
  const std::string first = "Device Role : Active device 0\nArray State : AA ('A' == active, '.' == missing)\n";
  EXPECT_FALSE(lists_all_members(first + "Device Role : spare\n"));
  EXPECT_TRUE(lists_all_members(first + "Device Role : Active device 1\n"));
  EXPECT_TRUE(lists_all_members("Device Role : Active device 0\nArray State : A. ('A' == active)\n"));
  EXPECT_FALSE(lists_all_members(""));
}

}  // namespace
}  // namespace hapair::agent
