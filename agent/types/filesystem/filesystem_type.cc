// hapair's and Debian's agents for mounts.
#include <algorithm>
#include <array>
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

bool is_bind_mount(const ResourceConfig& resource) {
  const std::string options = "," + resource.parameter("options") + ",";
  return options.contains(",bind,") || options.contains(",rbind,");
}

// Empty for a bind mount, and for a file system that several nodes may mount.
std::string file_system_device(const ResourceConfig& resource) {
  constexpr std::array<std::string_view, 12> kWithoutOwnDisk{"none",  "gfs2",   "ocfs2",     "nfs",  "nfs4",    "cifs",
                                                             "tmpfs", "lustre", "glusterfs", "ceph", "overlay", "zfs"};
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kTags{
      {{"-U", "uuid"}, {"--uuid", "uuid"}, {"-L", "label"}, {"--label", "label"}}};
  if (std::ranges::count(kWithoutOwnDisk, resource.parameter("fstype")) > 0 || is_bind_mount(resource)) return {};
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
             if (namesake_of(other).traits.mount_parameter.empty()) return false;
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

// Whether a resource serves a folder of this mount, and needs each change to be on disk when its call returns.
bool must_be_synchronous(const ResourceConfig& mount, const PoolList& pools, Resolver& resolver) {
  const auto normal = [&resolver](const std::string& path) { return resolver.follow(path).path + "/"; };
  const std::string directory = normal(mount.parameter("directory"));
  return std::ranges::any_of(pools, [&](const PoolConfig& pool) {
    return std::ranges::any_of(pool.resources, [&](const ResourceConfig& server) {
      const std::string served = type_of(server).synchronous_folder(server);
      return !served.empty() && directory.starts_with(normal(served));
    });
  });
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
  std::optional<std::string> mount_source(const ResourceConfig& resource) const override {
    if (is_bind_mount(resource)) return resource.parameter("device");
    return resource.parameter("fstype") == "tmpfs" ? std::optional("") : std::nullopt;
  }
  // Two pools may mount the same network file system.
  Usages exclusive_names(const ResourceConfig& resource) const override {
    const std::string device = resource.parameter("device");
    return device.starts_with("/dev/") ? Usages{{Usage::Kind::name, "disk " + device}} : Usages();
  }
  Lines early_modules(const ResourceConfig& resource) const override { return {resource.parameter("fstype")}; }
  // A start adds the option sync if a server needs it. A stop learns whether the disk was mounted here for the pool, in
  // case only a bind mount is left. The rest corrects two faults of Debian's agent.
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
    ParameterList corrections;
    if (const std::string given = resource.parameter("options");
        action == ResourceAction::start && must_be_synchronous(resource, pools, resolver))
      corrections.emplace_back("options", given.empty() ? "sync" : given + ",sync");
    if (action == ResourceAction::stop && resource.provider == "hapair" && named && recorded.contains(named->id()))
      corrections.emplace_back("CRM_meta_started", "yes");
    if (!used) return corrections;
    const bool same_disk = named && resolver.locations_of(*named) == resolver.locations_of(*used);
    if (named != used && (same_disk || recorded.contains(used->id())) && resource.parameter("device").starts_with('/'))
      corrections.emplace_back("device", used->display_name());
    if (action == ResourceAction::stop && traits.name == "Filesystem" && has_lookalike(*mount, pools, resolver))
      corrections.emplace_back("options", "bind");
    return corrections;
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    if (follows_unknown_work(rehearsal.pool, resource)) return;
    const std::string directory = resource.parameter("directory");
    const bool nested = std::ranges::any_of(usages_in({rehearsal.pool}), [&directory](const Usage& usage) {
      return usage.kind == Usage::Kind::mount_point && usage.name != directory &&
             contains_location(usage.name, directory);
    });
    const std::string uuid =
        rehearsal.run_agent(resource, {{"CRM_meta_has_disk", starts_from_disks(rehearsal.pool, resource) ? "yes" : ""},
                                       {"CRM_meta_nested", nested ? "yes" : ""}});
    const std::string device = resource.parameter("device");
    if (rehearsal.differs("UUID of " + device, uuid))
      rehearsal.add(
          {true, device + " has another file system than the one that the partner serves",
           "find out which node has the right disk, and give it to both under one name from /dev/disk/by-id"});
  }
};

}  // namespace

Types filesystem_types() {
  static const Filesystem kOwn(
      {.name = "filesystem", .mount_parameter = "directory", .validates = true, .fits_gate = true});
  static const Filesystem kDebian({.name = "Filesystem", .mount_parameter = "directory", .validates = true});
  return {&kOwn, &kDebian};
}

}  // namespace hapair::agent
