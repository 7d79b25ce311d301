#include "agent/config/usage.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <utility>

#include "agent/config/block_targets.h"
#include "agent/config/config_hash.h"
#include "agent/core/model/partner_view.h"

namespace hapair::agent {
namespace {

using UsageKind = Usage::Kind;

constexpr std::array<std::string_view, 10> kUsageKinds{"device",   "reserved", "mount",     "volumes", "group",
                                                       "zfs-pool", "md",       "directory", "address", "netns"};

struct NamedBy {
  std::string_view agent;
  std::string_view parameter;
  UsageKind kind;
};
constexpr std::array<NamedBy, 12> kNamedBy{{
    {"block-device", "device", UsageKind::device},
    {"iSCSILogicalUnit", "path", UsageKind::device},
    {"nvmet-namespace", "backing_path", UsageKind::device},
    {"crypt", "encrypted_dev", UsageKind::device},
    {"Filesystem", "directory", UsageKind::mount_point},
    {"LVM", "volgrpname", UsageKind::active_volumes},
    {"ZFS", "pool", UsageKind::zfs_pool},
    {"mdraid", "md_dev", UsageKind::md_array},
    {"nfs-server", "directory", UsageKind::directory},
    {"nfs-server", "netns", UsageKind::network_namespace},
    {"smb-server", "directory", UsageKind::directory},
    {"smb-server", "netns", UsageKind::network_namespace},
}};

// Appends the interface to a link-local address, which is unique only on that interface.
std::string canonical_address(const std::string& text, const std::string& interface) {
  std::string plain = text.substr(0, text.find_first_of("/%"));
  const int family = plain.contains(':') ? AF_INET6 : AF_INET;
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> canonical{};
  if (::inet_pton(family, plain.c_str(), &bytes) != 1) return plain;
  const std::string address = ::inet_ntop(family, &bytes, canonical.data(), canonical.size());
  return address.starts_with("fe80:") ? address + "%" + interface : address;
}

// See systemd.unit(5), "String escaping".
std::string mount_point_of_unit(std::string_view unit) {
  constexpr int kHexadecimal = 16;
  std::string path = "/";
  for (unit = unit.substr(0, unit.rfind('.')); !unit.empty();) {
    std::uint8_t byte = 0;
    const bool escape = unit.size() >= 4 && unit.starts_with("\\x") &&
                        std::from_chars(unit.data() + 2, unit.data() + 4, byte, kHexadecimal).ptr == unit.data() + 4;
    const char plain = unit.front() == '-' ? '/' : unit.front();
    path += escape ? static_cast<char>(byte) : plain;
    unit.remove_prefix(escape ? 4 : 1);
  }
  return path;
}

// Empty for a bind mount, and for a file system that several nodes may mount.
std::string file_system_device(const ResourceConfig& resource) {
  constexpr std::array<std::string_view, 12> kWithoutOwnDisk{"none",  "gfs2",   "ocfs2",     "nfs",  "nfs4",    "cifs",
                                                             "tmpfs", "lustre", "glusterfs", "ceph", "overlay", "zfs"};
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kTags{
      {{"-U", "uuid"}, {"--uuid", "uuid"}, {"-L", "label"}, {"--label", "label"}}};
  const std::string options = "," + resource.parameter("options") + ",";
  if (std::ranges::count(kWithoutOwnDisk, resource.parameter("fstype")) > 0 || options.contains(",bind,") ||
      options.contains(",rbind,"))
    return {};
  std::string device = resource.parameter("device");
  for (const auto& [option, folder] : kTags) {
    const std::size_t value = device.find_first_not_of(" =", option.size());
    if (device.starts_with(option) && value != std::string::npos)
      return "/dev/disk/by-" + std::string(folder) + "/" + device.substr(value);
  }
  return device.starts_with('/') ? device : "";
}

// With lvmlockd, the nodes share the volume group, so only single volumes can be exclusive.
void add_volumes(const ResourceConfig& resource, std::vector<Usage>& usages) {
  const std::string group = resource.parameter("vgname");
  const std::string volume = resource.parameter("lvname");
  const bool shared = resource.parameter("vg_access_mode") == "lvmlockd";
  if (volume.empty() && !shared) usages.push_back({UsageKind::active_volumes, group});
  if (volume.empty() || resource.parameter("activation_mode") == "shared") return;
  usages.push_back({UsageKind::active_volumes, group + "/" + volume});
  if (!shared) usages.push_back({UsageKind::volume_group, group});
}

void add_agent_usages(const ResourceConfig& resource, std::vector<Usage>& usages) {
  const std::string& agent = resource.agent;
  if (agent == "Filesystem") usages.push_back({UsageKind::device, file_system_device(resource)});
  for (const NamedBy& named : kNamedBy) {
    if (named.agent == agent) usages.push_back({named.kind, resource.parameter(named.parameter)});
  }
  if (const auto target = target_of(resource)) {
    for (const block::Disk& disk : target->disks) usages.push_back({UsageKind::device, disk.device});
  }
  if (agent == "LVM-activate") add_volumes(resource, usages);
  if (agent == "IPaddr2" || agent == "IPaddr" || agent == "IPv6addr") {
    const std::string address = resource.parameter(agent == "IPv6addr" ? "ipv6addr" : "ip");
    usages.push_back({UsageKind::address, canonical_address(address, resource.parameter("nic"))});
  }
  std::istringstream arrays(agent == "Raid1" ? resource.parameter("raiddev") : "");
  for (std::string array; arrays >> array;) {
    if (array != "auto") usages.push_back({UsageKind::md_array, array});
  }
}

}  // namespace

std::string Usage::text() const { return std::string(kUsageKinds.at(std::to_underlying(kind))) + ":" + name; }

std::optional<Usage> Usage::parse(std::string_view text) {
  const std::size_t colon = text.find(':');
  const auto* const kind = std::ranges::find(kUsageKinds, text.substr(0, colon));
  if (colon == std::string_view::npos || kind == kUsageKinds.end()) return std::nullopt;
  return Usage{static_cast<Kind>(kind - kUsageKinds.begin()), std::string(text.substr(colon + 1))};
}

std::vector<Usage> usages_of(const ResourceConfig& resource) {
  std::vector<Usage> usages;
  switch (resource.kind) {
    case ResourceKind::ocf:
      add_agent_usages(resource, usages);
      break;
    case ResourceKind::systemd:
      if (resource.unit.ends_with(".mount"))
        usages.push_back({UsageKind::mount_point, mount_point_of_unit(resource.unit)});
      break;
    case ResourceKind::reservation:
      for (const std::string& device : resource.devices) usages.push_back({UsageKind::reserved_disk, device});
      break;
    case ResourceKind::address:
      usages.push_back({UsageKind::address, canonical_address(resource.parameter("ip"), resource.parameter("nic"))});
      if (const std::string netns = resource.parameter("netns"); !netns.empty())
        usages.push_back({UsageKind::network_namespace, netns + "/" + usages.front().name});
      break;
  }
  std::erase_if(usages, [](const Usage& usage) { return usage.name.empty() || usage.name == "/dev/null"; });
  return usages;
}

bool has_usages(const PoolConfig& pool) {
  return std::ranges::any_of(pool.resources, [](const ResourceConfig& each) { return !usages_of(each).empty(); });
}

std::uint16_t usage_digest(const PoolConfig& pool) {
  std::set<std::string> names;
  for (const ResourceConfig& resource : pool.resources) {
    const std::vector<Usage> usages = usages_of(resource);
    for (const Usage& usage : usages) names.insert(usage.text());
    if (usages.empty()) names.insert(std::to_string(definition_hash(resource)));
  }
  return static_cast<std::uint16_t>(names_digest(names, kUsageDigestBits));
}

}  // namespace hapair::agent
