#include "agent/health/readiness/needs.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include "agent/config/file_servers.h"
#include "agent/config/usage.h"

namespace hapair::agent {
namespace {

using NeedKind = Need::Kind;

constexpr std::array<std::string_view, 10> kNeedKinds{"program", "module",         "system-id", "file", "route",
                                                      "disk",    "redundant-disk", "lvm",       "zfs",  "md"};

struct AgentProgram {
  std::string_view agent;
  std::string_view implementation;  // empty: any
  const char* program;
  const char* package;
};
constexpr auto kAgentPrograms = std::to_array<AgentProgram>({
    {"nfs-server", "", "rpc.nfsd", "nfs-kernel-server"},
    {"smb-server", "", "smbd", "samba"},
    {"exportfs", "", "exportfs", "nfs-kernel-server"},
    {"nfsserver", "", "rpc.nfsd", "nfs-kernel-server"},
    {"iSCSITarget", "lio-t", "targetcli", "targetcli-fb"},
    {"iSCSITarget", "tgt", "tgtadm", "tgt"},
    {"LVM-activate", "", "lvm", "lvm2"},
    {"ZFS", "", "zpool", "zfsutils-linux"},
    {"drbd", "", "drbdadm", "drbd-utils"},
    {"mdraid", "", "mdadm", "mdadm"},
});

bool creates_no_storage(const ResourceConfig& resource) {
  return resource.kind == ResourceKind::reservation || resource.kind == ResourceKind::address ||
         resource.agent == "IPaddr2" || resource.agent == "portblock";
}

bool starts_from_disks(const PoolConfig& pool, const ResourceConfig& resource) {
  std::set<std::size_t> seen;
  for (std::vector<std::size_t> open = resource.after; !open.empty();) {
    const std::size_t index = open.back();
    open.pop_back();
    if (!seen.insert(index).second) continue;
    if (!creates_no_storage(pool.resources[index])) return false;
    open.insert(open.end(), pool.resources[index].after.begin(), pool.resources[index].after.end());
  }
  return true;
}

void add_software(const ResourceConfig& resource, std::set<Need>& needs) {
  for (const AgentProgram& each : kAgentPrograms) {
    if (each.agent == resource.agent &&
        (each.implementation.empty() || each.implementation == resource.parameter("implementation")))
      needs.insert({NeedKind::program, each.program, each.package});
  }
  for (const std::string& module : modules_for(resource)) needs.insert({NeedKind::module, module});
  if (resource.agent == "LVM-activate" && resource.parameter("vg_access_mode") == "system_id")
    needs.insert({NeedKind::system_id});
  if (resource.agent == "iscsi-target" && !resource.parameter("chap_file").empty())
    needs.insert({NeedKind::file, resource.parameter("chap_file"), "chap"});
  if (resource.agent != "smb-server") return;
  if (!resource.parameter("realm").empty()) needs.insert({NeedKind::program, "winbindd", "winbind libnss-winbind"});
  if (!resource.parameter("include").empty()) needs.insert({NeedKind::file, resource.parameter("include")});
}

// One need for each client network and service address of the same family, unless that address has a gateway.
void add_routes(const PoolConfig& pool, const ResourceConfig& server, std::set<Need>& needs) {
  constexpr std::size_t kMostNetworks = 64;
  std::set<std::string> networks;
  for (const files::ClientHost& host : clients_of(server)) {
    if (host.is_numeric() && !host.text.ends_with("/0") && networks.size() < kMostNetworks) networks.insert(host.text);
  }
  for (const ResourceConfig& resource : pool.resources) {
    if (resource.kind != ResourceKind::address || resource.parameter("netns") != server.parameter("netns") ||
        !resource.parameter("gateway").empty() || !resource.parameter("nic").empty())
      continue;
    const std::string address = resource.parameter("ip");
    for (const std::string& network : networks) {
      if (network.contains(':') == address.contains(':'))
        needs.insert({NeedKind::route, std::string(network).append(" ").append(address)});
    }
  }
}

void add_storage(const ResourceConfig& resource, std::set<Need>& needs) {
  for (const Usage& usage : usages_of(resource)) {
    if (usage.kind == Usage::Kind::device && usage.name.starts_with('/')) needs.insert({NeedKind::disk, usage.name});
  }
  if (resource.agent == "LVM-activate") {
    const std::string partial = resource.parameter("partial_activation");
    const bool whole = partial.empty() || partial == "false" || partial == "no" || partial == "0";
    const char* usual = resource.provider == "hapair" ? "degraded" : "";
    needs.insert({NeedKind::volume_group, resource.parameter("vgname"), whole ? usual : "partial"});
  }
  // With -d, the pool may be in files or in devices that are not scanned.
  if (resource.agent == "ZFS" && !resource.parameter("importargs").contains("-d"))
    needs.insert({NeedKind::zfs_pool, resource.parameter("pool")});
  if (resource.agent == "mdraid" && !resource.parameter("mdadm_conf").contains(':'))
    needs.insert({NeedKind::md_array, resource.parameter("md_dev"), resource.parameter("mdadm_conf")});
}

}  // namespace

std::string Need::text() const {
  return std::string(kNeedKinds.at(std::to_underlying(kind))) + ":" + name + ":" + detail;
}

std::optional<Need> Need::parse(std::string_view text) {
  const std::size_t first = text.find(':');
  const std::size_t last = text.rfind(':');
  const auto* const kind = std::ranges::find(kNeedKinds, text.substr(0, first));
  if (first == last || kind == kNeedKinds.end()) return std::nullopt;
  return Need{static_cast<Kind>(kind - kNeedKinds.begin()), std::string(text.substr(first + 1, last - first - 1)),
              std::string(text.substr(last + 1))};
}

std::vector<std::string> modules_for(const ResourceConfig& resource) {
  if (resource.provider != "heartbeat" && resource.provider != "hapair") return {};
  if (resource.agent == "ZFS") return {"zfs"};
  if (resource.agent == "drbd") return {"drbd"};
  if (resource.agent == "iscsi-target") return {"iscsi_target_mod", "target_core_iblock"};
  if (resource.agent == "nvme-target") return {"nvmet"};
  if (resource.agent == "nvme-port") return {resource.parameter("transport") == "rdma" ? "nvmet_rdma" : "nvmet_tcp"};
  if (!resource.agent.starts_with("nvmet-")) return {};
  if (resource.agent != "nvmet-port") return {"nvmet"};
  const std::string type = resource.parameter("type");
  return {"nvmet", type == "rdma" ? "nvmet_rdma" : type == "fc" ? "nvmet_fc" : "nvmet_tcp"};
}

std::vector<Need> needs_of(const PoolConfig& pool) {
  std::set<Need> needs;
  for (const ResourceConfig& resource : pool.resources) {
    for (const std::string& device : resource.devices) {
      needs.insert(resource.max_missing_disks == 0
                       ? Need{NeedKind::disk, device}
                       : Need{NeedKind::redundant_disk, device, std::to_string(resource.max_missing_disks)});
    }
    if (resource.provider != "heartbeat" && resource.provider != "hapair") continue;
    add_software(resource, needs);
    if (resource.is_file_server()) add_routes(pool, resource, needs);
    if (starts_from_disks(pool, resource)) add_storage(resource, needs);
  }
  return {needs.begin(), needs.end()};
}

}  // namespace hapair::agent
