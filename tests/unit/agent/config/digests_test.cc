// Pins the hashes that go to the partner, which may run an earlier release, and what hapair knows about each agent.
#include <fmt/core.h>

#include "agent/config/config_hash.h"
#include "agent/config/container_promise.h"
#include "agent/types/needs.h"
#include "agent/types/pool_usages.h"
#include "agent/types/resource_type.h"
#include "ccm/base/join.h"
#include "tests/unit/agent/config/agent_config_file.h"
#include "tests/unit/golden_text.h"

namespace hapair::agent {
namespace {

constexpr const char* kAgentNames =
    "block-device clvm controld crypt drbd Dummy exportfs Filesystem IPaddr IPaddr2 IPv6addr iscsi iscsi-target "
    "iSCSILogicalUnit iSCSITarget LVM LVM-activate lvmlockd mdraid nfs-server nfsserver nvme-port nvme-target "
    "nvmet-namespace nvmet-port nvmet-subsystem o2cb portblock Raid1 rbd rbd.in smb-server vdo-vol ZFS";
constexpr const char* kOwnAgentNames = " block-device drbd iscsi-target nfs-server nvme-port nvme-target smb-server ";

// Every parameter that any agent's description reads.
ParameterList all_parameters() {
  return {{"backing_path", "/dev/backing"},
          {"chap_file", "/etc/chap"},
          {"clients", "192.0.2.0/24"},
          {"device", "/dev/device"},
          {"directory", "/srv/directory"},
          {"durable", "false"},
          {"encrypted_dev", "/dev/encrypted"},
          {"implementation", "lio-t"},
          {"include", "/etc/include"},
          {"ip", "192.0.2.10"},
          {"ipv6addr", "fe80:0::10"},
          {"iqn", "iqn.2026-01.org.example:a"},
          {"liot_bstype", "fileio"},
          {"luns", "0 /dev/lun"},
          {"lvname", "volume"},
          {"md_dev", "/dev/md0"},
          {"mdadm_conf", "/etc/mdadm.conf"},
          {"namespaces", "1 /dev/namespace"},
          {"netns", "netns"},
          {"nic", "eth0"},
          {"nqn", "nqn.2026-01.org.example:a"},
          {"options", "rw,async"},
          {"partial_activation", "true"},
          {"path", "/dev/path"},
          {"pool", "tank"},
          {"raidconf", "/etc/raid.conf"},
          {"raiddev", "/dev/md1 auto /dev/md2"},
          {"realm", "EXAMPLE.ORG"},
          {"transport", "rdma"},
          {"type", "fc"},
          {"vg_access_mode", "system_id"},
          {"vgname", "group"},
          {"volgrpname", "old-group"}};
}

std::string facts_of(const PoolConfig& pool) {
  std::string text = fmt::format("  digest {:04x}, usage digest {:04x}\n", pool_digest(pool), usage_digest(pool));
  const auto add = [&text](const std::string& title, const std::vector<std::string>& items) {
    if (!items.empty()) text += "  " + title + ": " + joined(items, " ") + "\n";
  };
  for (const ResourceConfig& resource : pool.resources) {
    std::vector<std::string> items{
        fmt::format("{:016x} {:016x}", definition_hash(resource), definition_hash(without_live_parameters(resource)))};
    for (const Usage& usage : usages_of(resource)) items.push_back(usage.text());
    add(resource.name, items);
    add("follows", resource.storage);
  }
  std::vector<std::string> needs;
  for (const Need& need : needs_of(pool)) needs.push_back(need.text());
  add("needs", needs);
  add("in the kernel", resources_in_the_kernel(pool));
  for (const VolatileCache& cache : find_volatile_caches({pool}, {})) add("cache", {cache.text});
  return text;
}

std::string facts_of(const std::string& provider, const std::string& agent, ParameterList parameters) {
  PoolConfig pool;
  ResourceConfig& resource = pool.resources.emplace_back();
  resource.name = "r";
  resource.type = "ocf:" + provider + ":" + agent;
  resource.provider = provider;
  resource.agent = agent;
  resource.parameters = std::move(parameters);
  return resource.type + (resource.parameters.empty() ? " without parameters\n" : "\n") + facts_of(pool);
}

TEST(Digests, OfEachAgentStayTheSame) {
  std::string text;
  std::istringstream names(kAgentNames);
  for (std::string name; names >> name;) {
    const std::string provider = std::string(kOwnAgentNames).contains(" " + name + " ") ? "hapair" : "heartbeat";
    text += facts_of(provider, name, all_parameters()) + facts_of("other", name, all_parameters());
    if (name != "iSCSILogicalUnit") text += facts_of(provider, name, {});  // its default depends on this machine
    if (name == "LVM-activate" || name == "ZFS") text += facts_of("hapair", name, all_parameters());
  }
  test::expect_golden_text(text, "digests/agents.txt");
}

class RecipeDigests : public AgentConfigFile {};

TEST_F(RecipeDigests, StayTheSame) {
  std::filesystem::create_directory_symlink(HAPAIR_SOURCE "/resource-agents", folder_ / "ocf/resource.d/hapair");
  places_.reserve_program = "/usr/sbin/hapair-reserve";
  std::string text;
  for (const std::string name : {"disk", "lvm", "zfs", "drbd", "adopted", "nfs", "smb", "iscsi", "nvme"}) {
    nlohmann::json given = least();
    given.update(nlohmann::json::parse(std::ifstream(HAPAIR_SOURCE "/tests/config/recipes/" + name + ".json")));
    // The digests are those of the pools that earlier releases wrote.
    for (nlohmann::json& pool : given["pools"]) {
      for (nlohmann::json& resource : pool["resources"]) {
        if (!resource.contains("parameters")) continue;
        for (const char* added : {"reservations", "versions"}) resource["parameters"].erase(added);
        for (const char* list : {"clients", "initiators", "hosts"}) {
          if (resource["parameters"].value(list, "") == "*") resource["parameters"].erase(list);
        }
      }
    }
    for (nlohmann::json& pool : given["pools"]) {
      pool["resources"][0]["parameters"].erase("verify_partner");  // new in 0.4.0
      for (nlohmann::json& resource : pool["resources"]) {
        if (resource["type"] != "ocf:hapair:filesystem") continue;  // 0.3.0 wrote Debian's agent
        resource["type"] = "ocf:heartbeat:Filesystem";
        resource["parameters"]["force_unmount"] = "safe";
        if (pool.dump().contains("smb-server")) resource["parameters"]["options"] = "dirsync";
      }
      if (name != "drbd" && name != "adopted")
        pool["resources"].insert(pool["resources"].begin(),
                                 nlohmann::json{{"name", "disks"}, {"type", "scsi:reservation"}});
    }
    const auto config = load(given);
    ASSERT_TRUE(config) << joined(config.error().lines());
    text += fmt::format("{}: configuration {:016x}\n", name, shared_config_hash(*config));
    for (const PoolConfig& pool : config->pools) text += pool.name.text() + "\n" + facts_of(pool);
  }
  test::expect_golden_text(text, "digests/recipes.txt");
}

}  // namespace
}  // namespace hapair::agent
