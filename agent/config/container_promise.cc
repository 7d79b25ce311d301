#include "agent/config/container_promise.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// Agents that set up kernel services. They come from resource-agents, drbd-utils and ceph; the provider is ignored.
constexpr std::array<std::string_view, 24> kAgents{"clvm",         "crypt",
                                                   "controld",     "drbd",
                                                   "exportfs",     "iscsi",
                                                   "iscsi-target", "nvme-port",
                                                   "nvme-target",  "LVM",
                                                   "LVM-activate", "lvmlockd",
                                                   "mdraid",       "nfsserver",
                                                   "nfs-server",   "nvmet-namespace",
                                                   "nvmet-port",   "nvmet-subsystem",
                                                   "o2cb",         "Raid1",
                                                   "rbd",          "rbd.in",
                                                   "vdo-vol",      "ZFS"};
// Units that set up kernel services, without ".service" or an instance name.
constexpr std::array<std::string_view, 9> kUnits{
    "drbd",   "iscsid",   "mdadm", "nfs-kernel-server", "nfs-server", "nvmet", "rtslib-fb-targetctl",
    "target", "targetcli"};

bool is_among(std::string_view name, const auto& all) { return std::ranges::find(all, name) != all.end(); }

// Of the iSCSI targets, only tgt runs in user space. Without `implementation`, the agent may choose a kernel target.
bool is_process(const ResourceConfig& target) {
  return std::ranges::any_of(target.parameters, [](const auto& parameter) {
    return parameter.first == "implementation" && parameter.second == "tgt";
  });
}

bool is_kernel_resource(const ResourceConfig& resource) {
  switch (resource.kind) {
    case ResourceKind::reservation:
    case ResourceKind::address:
      return false;
    case ResourceKind::systemd:
      return is_among(std::string_view(resource.unit).substr(0, resource.unit.find_first_of(".@")), kUnits);
    case ResourceKind::ocf:
      if (resource.agent == "iSCSITarget" || resource.agent == "iSCSILogicalUnit") return !is_process(resource);
      return is_among(resource.agent, kAgents);
  }
  return true;
}

}  // namespace

std::vector<std::string> resources_in_the_kernel(const PoolConfig& pool) {
  std::vector<std::string> found;
  for (const ResourceConfig& resource : pool.resources) {
    if (is_kernel_resource(resource)) found.push_back(resource.name + " (" + resource.type + ")");
  }
  return found;
}

void check_container_promise(ccm::ConfigObject& root, const AgentConfig& config) {
  if (!config.pair.watchdog || !config.pair.watchdog->container_covers_pools) return;
  for (const PoolConfig& pool : config.pools) {
    if (std::ranges::any_of(pool.resources, [](const auto& r) { return r.kind == ResourceKind::reservation; }))
      continue;
    const std::vector<std::string> found = resources_in_the_kernel(pool);
    if (found.empty()) continue;
    root.problems().add_sentence(
        root.path("ccm.watchdog.container_covers_pools"),
        "this setting requires that every resource ends with the container's processes, but these resources of " +
            pool.name.text() + " run in the host's kernel: " + joined(found) + "; remove the setting, or give " +
            pool.name.text() + " a resource of type \"scsi:reservation\" to block their writes");
  }
}

}  // namespace hapair::agent
