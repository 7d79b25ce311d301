// Debian's agent for mounts.
#include <algorithm>
#include <array>
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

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

// The agent uses the device's name as a regular expression, in which '.' matches any character.
bool agent_would_match(std::string_view name, std::string_view text) {
  return !std::ranges::search(text, name, [](char found, char wanted) {
            return wanted == '.' || found == wanted;
          }).empty();
}

// Another pool's device counts even if it is not mounted, because that pool may start during this stop.
bool has_lookalike(const MountEntry& own, const PoolList& pools, Resolver& resolver) {
  const bool mounted = std::ranges::any_of(resolver.mounts(), [&own](const MountEntry& other) {
    return other.number != own.number && agent_would_match(own.source, other.source + " " + other.point);
  });
  return mounted || std::ranges::any_of(pools, [&](const PoolConfig& pool) {
           return std::ranges::any_of(pool.resources, [&](const ResourceConfig& other) {
             if (other.agent != "Filesystem") return false;
             const auto device = resolver.device_of({Usage::Kind::device, other.parameter("device")});
             return device && device != own.device() && agent_would_match(own.source, device->display_name());
           });
         });
}

// Finds a recorded path to the same disk, which a container may still have mounted. Mounting through a different path
// would give the disk two writers on one node.
std::optional<BlockDevice> earlier_path(const BlockDevice& named, const std::set<std::string>& recorded,
                                        Resolver& resolver) {
  for (const std::string& id : recorded) {
    std::optional<BlockDevice> earlier = BlockDevice::with_id(id);
    if (earlier && resolver.locations_of(*earlier) == resolver.locations_of(named)) return earlier;
  }
  return std::nullopt;
}

class Filesystem final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, file_system_device(resource)},
            {Usage::Kind::mount_point, resource.parameter("directory")}};
  }
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  // Two pools may mount the same network file system.
  Usages exclusive_names(const ResourceConfig& resource) const override {
    const std::string device = resource.parameter("device");
    return device.starts_with("/dev/") ? Usages{{Usage::Kind::name, "disk " + device}} : Usages();
  }
  // Corrects two faults of the agent in Debian 12 and 13.
  //
  //  - Debian 13's agent compares the mounted device with the one that `device` leads to now. If a link has moved to
  //    another path of the disk, a monitor fails, and a stop does not unmount. So hapair passes the mounted device.
  //  - A stop also unmounts everything whose line in the mount table matches the device's name, such as /dev/sdb10 for
  //    /dev/sdb1, and kills its users. The agent skips that search for a bind mount, so hapair passes options=bind.
  ParameterList corrections(const ResourceConfig& resource, ResourceAction action,
                            const std::set<std::string>& recorded, const PoolList& pools) const override {
    const std::vector<Usage> usages = usages_of(resource);
    if (usages.empty() || usages.front().kind != Usage::Kind::device) return {};
    Resolver resolver(usages_in(pools));
    const std::optional<BlockDevice> named = resolver.device_of(usages.front());
    const MountEntry* mount = resolver.mount_at(resource.parameter("directory"));
    std::optional<BlockDevice> used = mount == nullptr ? std::nullopt : mount->device();
    if (mount == nullptr && named && action == ResourceAction::start) used = earlier_path(*named, recorded, resolver);
    if (!used) return {};
    ParameterList corrections;
    const bool same_disk = named && resolver.locations_of(*named) == resolver.locations_of(*used);
    if (named != used && (same_disk || recorded.contains(used->id())) && resource.parameter("device").starts_with('/'))
      corrections.emplace_back("device", used->display_name());
    if (action == ResourceAction::stop && has_lookalike(*mount, pools, resolver))
      corrections.emplace_back("options", "bind");
    return corrections;
  }
};

}  // namespace

Types filesystem_types() {
  static const Filesystem kType({.name = "Filesystem", .mount_parameter = "directory", .validates = true});
  return {&kType};
}

}  // namespace hapair::agent
