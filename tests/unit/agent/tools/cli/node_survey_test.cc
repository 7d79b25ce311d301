#include "agent/tools/cli/setup/node_survey.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::cli {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ANode : public testing::Test {
 protected:
  // A block device with its names under /dev/disk/by-id.
  void add_disk(const std::string& device, const std::string& number, std::initializer_list<const char*> names) {
    folder_.write("sys/class/block/" + device + "/dev", number + "\n");
    folder_.write("sys/class/block/" + device + "/size", "2097152\n");
    std::filesystem::create_directories(folder_ / "dev/disk/by-id");
    for (const char* name : names) {
      std::filesystem::create_symlink("../../" + device, folder_ / ("dev/disk/by-id/" + std::string(name)));
    }
  }
  std::vector<std::string> disks() {
    std::vector<std::string> paths;
    for (const FoundDisk& disk : survey_node(folder_.path()).disks) paths.push_back(disk.path);
    return paths;
  }
  test::TempFolder folder_;
};

TEST_F(ANode, ShowsDisksThatMayBeSharedUnderTheNameThatBothNodesHave) {
  add_disk("sda", "8:0", {"scsi-35000c500a1b2c3d4", "wwn-0x5000c500a1b2c3d4"});
  add_disk("sda1", "8:1", {"scsi-35000c500a1b2c3d4-part1", "wwn-0x5000c500a1b2c3d4-part1"});
  folder_.write("run/udev/data/b8:1", "S:disk/by-id/x\nE:ID_FS_TYPE=xfs\n");
  add_disk("sdb", "8:16", {"wwn-0x5000000000000001", "ata-Disk_of_this_node"});
  add_disk("sdc", "8:32", {"usb-Stick"});
  add_disk("nvme0n1", "259:0", {"nvme-eui.0025", "wwn-eui.0025"});
  const auto found = survey_node(folder_.path()).disks;
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].path, "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4");
  EXPECT_EQ(found[0].bytes, 1U << 30);
  EXPECT_EQ(found[0].file_system, "");
  EXPECT_EQ(found[1].path, "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4-part1");
  EXPECT_EQ(found[1].file_system, "xfs");
}

TEST_F(ANode, LeavesOutWhatItUsesItself) {
  add_disk("sda", "8:0", {"wwn-1"});
  add_disk("sda1", "8:1", {"wwn-1-part1"});
  folder_.write("sys/class/block/sda/sda1/dev", "8:1\n");
  add_disk("sdb", "8:16", {"wwn-2"});
  EXPECT_THAT(disks(), ElementsAre("/dev/disk/by-id/wwn-1", "/dev/disk/by-id/wwn-1-part1", "/dev/disk/by-id/wwn-2"));
  folder_.write("proc/self/mountinfo", "22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n");
  EXPECT_THAT(disks(), ElementsAre("/dev/disk/by-id/wwn-2")) << "the root disk";
  folder_.write("sys/class/block/sdb/holders/dm-0", "");
  EXPECT_THAT(disks(), IsEmpty()) << "a path of a multipath device";
  add_disk("dm-0", "254:0", {"dm-uuid-mpath-3600", "dm-name-mpatha"});
  EXPECT_THAT(disks(), ElementsAre("/dev/disk/by-id/dm-uuid-mpath-3600"));
}

TEST_F(ANode, KnowsTheShortestTimeoutOfItsWatchdog) {
  const std::string watchdog = "sys/class/watchdog/watchdog0/";
  const auto floor_s = [this] { return survey_node(folder_.path()).watchdog_floor.count(); };
  folder_.write(watchdog + "identity", "iTCO_wdt\n");
  folder_.write(watchdog + "timeout", "30\n");
  EXPECT_EQ(floor_s(), 0);
  folder_.write(watchdog + "min_timeout", "8\n");
  folder_.write(watchdog + "options", "0x8180\n");
  EXPECT_EQ(floor_s(), 8);
  folder_.write(watchdog + "options", "0x8100\n");
  EXPECT_EQ(floor_s(), 30) << "the driver cannot set a timeout";
}

TEST_F(ANode, KnowsItsFenceAgents) {
  for (const char* name : {"fence_ipmilan", "fence_apc", "fence_hapair", "fence_watchdog", "fsck"}) {
    folder_.write_script(std::string("usr/sbin/") + name, "");
  }
  EXPECT_THAT(survey_node(folder_.path()).fence_agents, ElementsAre("fence_apc", "fence_ipmilan"));
}

}  // namespace
}  // namespace hapair::cli
