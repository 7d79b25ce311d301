// None of these devices exists, so only their names decide.
#include "agent/types/served_storage.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "tests/unit/agent/temp_folder.h"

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

TEST(ServedStorage, IncludesTheStateOfATarget) {
  const auto state_moves = [](std::vector<ResourceConfig> layers, const char* state, const std::string& lun) {
    layers.push_back(resource_of("filesystem", {{"device", state}, {"directory", "/var/lib/state"}}));
    return moves(layers, resource_of("iscsi-target", {{"luns", "0 " + lun}, {"reservations", "/var/lib/state"}}));
  };
  EXPECT_TRUE(state_moves({kGroup}, "/dev/own-vg/state", "/dev/own-vg/a"));
  EXPECT_TRUE(state_moves({kGroup}, "/dev/disk/by-id/none", "/dev/own-vg/a"));
  EXPECT_TRUE(state_moves({}, "/dev/vg9/state", "/dev/vg9/a"));
  EXPECT_FALSE(state_moves({kGroup}, "/dev/vg9/state", "/dev/own-vg/a"));
  EXPECT_FALSE(state_moves({}, "/dev/vg9/state", "/dev/disk/by-id/none"));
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

ResourceConfig bind_mount(const char* source, const char* directory) {
  return resource_of("Filesystem", {{"device", source}, {"directory", directory}, {"options", "bind"}}, "heartbeat");
}

TEST(ServedStorage, IsOnABindMountOnlyIfItsSourceIsOnThePool) {
  const ResourceConfig server = resource_of("exportfs", {{"directory", "/export/a"}}, "heartbeat");
  EXPECT_TRUE(moves({kMount, bind_mount("/srv/p/x", "/export")}, server));
  EXPECT_TRUE(moves({kMount, bind_mount("/srv/p/x", "/export"), bind_mount("/var/local", "/other")}, server));
  EXPECT_FALSE(moves({kMount, bind_mount("/var/local", "/export")}, server));
  EXPECT_FALSE(moves({kMount, bind_mount("/export", "/export")}, server));
  EXPECT_FALSE(moves({kMount, bind_mount("/srv/p/x", "/export"), bind_mount("/var/local", "/export/a/b")}, server));
  EXPECT_FALSE(
      moves({resource_of("Filesystem", {{"directory", "/export"}, {"fstype", "tmpfs"}}, "heartbeat")}, server));
}

TEST(ServedStorage, IsFoundThroughALink) {
  const test::TempFolder folder;
  const std::string link = folder / "link";
  std::filesystem::create_symlink("/srv/p", link);
  EXPECT_TRUE(moves({kMount}, resource_of("smb-server", {{"directory", link}})));
}

TEST(ServedStorage, IsNoFileOfTheNode) {
  EXPECT_FALSE(moves({kMount}, resource_of("iSCSILogicalUnit", {{"path", "/etc/passwd"}}, "heartbeat")));
  EXPECT_TRUE(moves({kMount}, resource_of("iSCSILogicalUnit", {{"path", "/srv/p/lun.img"}}, "heartbeat")));
}

TEST(ServedStorage, NamesThePlainDisksBesideAVolumeGroup) {
  const PoolConfig pool{.name = {},
                        .home = {},
                        .resources = {kGroup, resource_of("iscsi-target", {{"luns", "0 /dev/own-vg/a\n1 /dev/sdx"}})}};
  EXPECT_EQ(plain_disks(pool), Lines{"/dev/sdx"});
}

}  // namespace
}  // namespace hapair::agent
