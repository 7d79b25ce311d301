// None of these devices exists, so only their names decide.
#include "agent/types/served_storage.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

ResourceConfig resource_of(const std::string& agent, ParameterList parameters, const char* provider = "hapair") {
  ResourceConfig resource;
  resource.provider = provider;
  resource.agent = agent;
  resource.type = "ocf:" + resource.provider + ":" + agent;
  resource.parameters = std::move(parameters);
  return resource;
}

const ResourceConfig kDrbd = resource_of("drbd", {{"resource", "r0"}, {"minor", "100"}});
const ResourceConfig kGroup = resource_of("LVM-activate", {{"vgname", "own-vg"}});
const ResourceConfig kZfs = resource_of("ZFS", {{"pool", "tank"}});
const ResourceConfig kMount = resource_of("filesystem", {{"device", "/dev/disk/by-id/none"}, {"directory", "/srv/p/"}});

bool moves(std::vector<ResourceConfig> resources, const ResourceConfig& server) {
  resources.push_back(server);
  return find_served_storage({{.name = {}, .home = {}, .resources = std::move(resources)}}).outside.empty();
}

bool disk_moves(const std::vector<ResourceConfig>& layers, const std::string& device) {
  const bool as_lun = moves(layers, resource_of("iscsi-target", {{"luns", "0 " + device}}));
  EXPECT_EQ(moves(layers, resource_of("nvme-target", {{"namespaces", "1 " + device}})), as_lun);
  EXPECT_EQ(moves(layers, resource_of("iSCSILogicalUnit", {{"path", device}}, "heartbeat")), as_lun);
  return as_lun;
}

TEST(ServedStorage, OfAReplicatedPoolIsAboveItsDevice) {
  for (const char* device : {"/dev/drbd100", "/dev/drbd/by-res/r0/0"})
    EXPECT_TRUE(disk_moves({kDrbd}, device)) << device;
  for (const char* device : {"/dev/own-vg/a", "/dev/mapper/own--vg-a"})
    EXPECT_TRUE(disk_moves({kDrbd, kGroup}, device)) << device;
  EXPECT_TRUE(disk_moves({kDrbd, kZfs}, "/dev/zvol/tank/a/b"));
  for (const char* device : {"/dev/drbd1000", "/dev/vg9/logs", "/dev/disk/by-id/none", "/run/disks/none",
                             "/dev/own-vg/../vg9/a", "/dev/own-vg2/a", "/dev/zvol/tank2/a"})
    EXPECT_FALSE(disk_moves({kDrbd, kGroup}, device)) << device;
}

TEST(ServedStorage, OfASharedPoolIsNoVolumeOfAnotherGroup) {
  EXPECT_TRUE(disk_moves({kGroup}, "/dev/disk/by-id/none"));
  EXPECT_TRUE(disk_moves({kGroup}, "/dev/mapper/mpatha-part1"));
  EXPECT_FALSE(disk_moves({kGroup}, "/dev/vg9/logs"));
  EXPECT_FALSE(disk_moves({}, "/dev/zvol/tank/a"));
  EXPECT_FALSE(moves({}, resource_of("iscsi-target", {{"luns", "0 /dev/sdx\n1 /dev/vg9/logs"}})));
  EXPECT_TRUE(moves({}, resource_of("iscsi-target", {{"luns", "0 /dev/vg9/a\n1 /dev/vg9/b"}})));
}

TEST(ServedStorage, OfAFileServerIsOnAMountOfItsPool) {
  for (const auto& [agent, provider] :
       {std::pair{"nfs-server", "hapair"}, {"smb-server", "hapair"}, {"exportfs", "heartbeat"}}) {
    const auto server = [&](const char* directory) { return resource_of(agent, {{"directory", directory}}, provider); };
    EXPECT_TRUE(moves({kMount}, server("/srv/p/below")));
    EXPECT_FALSE(moves({kMount}, server("/srv/p2")));
    EXPECT_FALSE(moves({kMount}, server("/srv/p/../q")));
    EXPECT_FALSE(moves({}, server("/srv/p")));
    EXPECT_TRUE(moves({resource_of("Mine", {}, "site")}, server("/srv/p")));
  }
}

TEST(ServedStorage, NamesThePlainDisksBesideAVolumeGroup) {
  const PoolConfig pool{.name = {},
                        .home = {},
                        .resources = {kGroup, resource_of("iscsi-target", {{"luns", "0 /dev/own-vg/a\n1 /dev/sdx"}})}};
  EXPECT_EQ(plain_disks(pool), Lines{"/dev/sdx"});
}

}  // namespace
}  // namespace hapair::agent
