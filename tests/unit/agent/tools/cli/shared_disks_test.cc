#include "agent/tools/cli/apply/shared_disks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/storage/disk_names.h"

namespace hapair::cli {
namespace {

std::vector<std::string> sharing_problems(const SeenDisk& own, const SeenDisk& theirs) {
  std::array<NodePlan, 2> plans;
  plans[0].shared_disks["disk"] = own;
  plans[1].shared_disks["disk"] = theirs;
  return compare_shared_disks({"alpha", "beta"}, plans);
}

SeenDisk new_group(std::set<std::string> hardware) { return {"", "", true, std::move(hardware)}; }
auto is_another_disk() { return testing::ElementsAre(testing::HasSubstr("is another disk")); }
auto may_be_local() { return testing::ElementsAre(testing::HasSubstr("may be two local disks")); }

TEST(SharedDisks, AGroupNeedsTheSameHardwareButMayLackAMember) {
  EXPECT_THAT(sharing_problems(new_group({"wwid=a", "wwid=b"}), new_group({"wwid=b"})), testing::IsEmpty());
  EXPECT_THAT(sharing_problems(new_group({"wwid=a", "wwid=b"}), new_group({"wwid=a", "wwid=c"})), is_another_disk());
  EXPECT_THAT(sharing_problems(new_group({"wwid=a", ""}), new_group({"wwid=a", ""})), may_be_local());
}

TEST(SharedDisks, ACopyOfAVolumeIsAnotherDisk) {
  EXPECT_THAT(sharing_problems({"volume=v", "8", true, {"wwid=a"}}, {"volume=v", "8", true, {"wwid=b"}}),
              is_another_disk());
}

TEST(SharedDisks, APartnerWithRelease5IsComparedByIdentity) {
  EXPECT_THAT(sharing_problems({"wwid=a", "8", true, {"wwid=a"}}, {"wwid=a", "8", true}), testing::IsEmpty());
  EXPECT_THAT(sharing_problems({"", "8", true, {""}}, {"", "8", true}), may_be_local());
}

TEST(SharedDisks, ADiskThatBothNodesUseAlreadyBlocksNoChange) {
  EXPECT_THAT(sharing_problems({"", "8", false, {""}}, {"", "8", false, {""}}), testing::IsEmpty());
}

TEST(DiskNames, OnlyThoseGivenInOrderAreKernelNames) {
  for (const char* name : {"/dev/sdb", "/dev/sdab12", "/dev//vda", "/dev/xvdf", "/dev/nvme0n1", "/dev/nvme10n2p3",
                           "/dev/dm-4", "/dev/zd16", "/dev/block/8:16", "/dev/disk/by-diskseq/3"})
    EXPECT_TRUE(agent::is_kernel_name(name)) << name;
  for (const char* name : {"/dev/sdata/lv", "/dev/vdisks/a", "/dev/nvme-vg/lv", "/dev/drbd100", "/dev/mapper/mpatha",
                           "/dev/disk/by-id/wwn-1", "/dev/zvol/tank/a", "/srv/dev/sdb", ""})
    EXPECT_FALSE(agent::is_kernel_name(name)) << name;
}

}  // namespace
}  // namespace hapair::cli
