#include "agent/types/served_storage.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include "agent/storage/disk_layers.h"
#include "agent/storage/layer.h"
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

std::string normal_path_of(const std::string& path) {
  std::string normal = std::filesystem::path(path).lexically_normal();
  if (normal.size() > 1 && normal.ends_with('/')) normal.pop_back();
  return normal;
}

// "GROUP/VOLUME" if LVM would make such a path. Otherwise empty.
std::string volume_named(const std::string& path) {
  for (const std::string_view folder : {"/dev/mapper/", "/dev/disk/by-id/dm-name-"}) {
    if (path.starts_with(folder)) return volume_of_map(path.substr(folder.size()));
  }
  constexpr std::string_view kDev = "/dev/";
  return path.starts_with(kDev) && std::ranges::count(path, '/') == 3 ? path.substr(kDev.size()) : "";
}

// Other programs make such paths too.
bool may_be_other_than_volume(const std::string& path) {
  constexpr std::array kFolders{"/dev/block/", "/dev/disk/", "/dev/drbd/", "/dev/mapper/", "/dev/md/", "/dev/shm/"};
  return std::ranges::any_of(kFolders, [&path](const char* folder) { return path.starts_with(folder); });
}

bool is_cluster_file_system(const std::string& type) {
  constexpr std::array kTypes{"ceph", "cifs", "fuse.glusterfs", "gfs2", "lustre", "nfs", "nfs4", "ocfs2"};
  return std::ranges::count(kTypes, type) > 0;
}

// What one pool provides, and whether a path is part of that. Each check returns a sentence, or nothing.
class PoolLayers {
 public:
  PoolLayers(const PoolConfig& pool, Resolver& resolver)
      : resolver_(resolver), serves_blocks_(service_of(pool).serves_blocks) {
    const Usages data = data_usages(pool);
    if (const auto disk = std::ranges::find(data, Usage::Kind::device, &Usage::kind); disk != data.end())
      first_disk_ = disk->name;
    for (const ResourceConfig& resource : pool.resources) {
      const ResourceType& type = namesake_of(resource);
      if (const auto source = type.mount_source(resource)) {
        mount_sources_[resolver_.follow(resource.parameter(type.traits.mount_parameter)).path] = *source;
        continue;
      }
      std::ranges::move(type.provided_storage(resource), std::back_inserter(provided_));
      has_unknown_layer_ |= resource.kind == ResourceKind::ocf && resource.provider != "hapair" &&
                            type.traits.creates_storage && type.traits.service.empty() &&
                            type.usages(resource).empty() && type.provided_storage(resource).empty();
      for (const Usage& usage : all_usages_of(resource)) {
        if (usage.kind != Usage::Kind::replica) continue;
        replica_ = usage;
        if (const Usages devices = type.provided_storage(resource); !devices.empty()) replicated_ = devices.front();
      }
    }
  }

  [[nodiscard]] bool is_replicated() const { return replicated_.has_value(); }
  [[nodiscard]] bool has_unknown_layer() const { return has_unknown_layer_; }

  // The mount table then says nothing about this configuration.
  void note_change_from(const PoolLayers& active) {
    mounts_change_ = provided_ != active.provided_ || mount_sources_ != active.mount_sources_;
  }

  // False while a reload has yet to replace them.
  bool are_mounted() {
    return !mounts_change_ && std::ranges::all_of(provided_, [this](const Usage& storage) {
      if (storage.kind == Usage::Kind::zfs_pool)
        return layer_for(storage.kind)->holder(storage.name, resolver_).has_value();
      return storage.kind != Usage::Kind::mount_point || resolver_.mount_at(storage.name) != nullptr;
    });
  }

  bool provides(const std::string& path) {
    const std::string origin = origin_of(path);
    const auto has_it = [&](const Usage& storage) {
      return storage.kind == Usage::Kind::mount_point ? contains_location(resolver_.follow(storage.name).path, origin)
                                                      : is_named_in(storage, path);
    };
    if (std::ranges::any_of(provided_, has_it)) return true;
    const auto device = resolver_.device_of({Usage::Kind::device, path});
    return device && provides(*device);
  }

  // `served`: clients get this device itself.
  std::string device_problem(const std::string& path, bool served) {
    if (provides(path)) return {};
    const auto device = resolver_.device_of({Usage::Kind::device, path});
    if (served && !device && is_plain_file(path)) return folder_problem(path, true);
    const bool is_zvol = path.starts_with("/dev/zvol/");
    const bool may_be_file = !path.starts_with("/dev/") && has(Usage::Kind::zfs_pool);
    const bool is_foreign = (served || serves_blocks_) && is_foreign_volume(path);
    if (!device && (has_unknown_layer_ || may_be_file || (!served && !is_zvol && !is_foreign))) return {};
    if (replicated_) return not_replicated_text(path);
    if (has_unknown_layer_ || (!is_zvol && !is_foreign)) return {};
    return fmt::format(
        "{} is a volume that this pool does not activate, so it would not move with the pool; use a "
        "volume of the pool's own group, or a shared disk",
        path);
  }

  // `is_served`: its server runs on this node, so the mount table shows where clients write.
  std::string folder_problem(const std::string& path, bool is_served) {
    const std::string followed = resolver_.follow(path).path;
    for (const auto& [directory, source] : mount_sources_) {
      if (!overlap({directory}, {followed})) continue;
      if (source.empty() || !has_folder(source, is_served))
        return fmt::format(
            "{} shows {}, which is not on a file system of this pool, so clients would find other files after a "
            "move; remove that mount",
            directory, source.empty() ? "this node's memory" : source);
    }
    if (has_folder(origin_of(path), is_served)) return {};
    return fmt::format(
        "{} is not on a file system of this pool, so clients would find other files after a move; mount "
        "the pool's storage there, or serve a folder of it",
        path);
  }

  // vgextend can add a disk that only this node has.
  std::string group_problem(const Usage& group, const MemberDisks& members) {
    const std::string name = group.name.substr(0, group.name.find('/'));
    const auto disks = members.find("lvm/" + name);
    if (!replicated_ || disks == members.end()) return {};
    Locations replicated = resolver_.locations_of(replica_);
    replicated.merge(resolver_.locations_of(*replicated_));
    const auto is_disk = [](const std::string& location) { return location.starts_with("disk/"); };
    const auto is_other = [&](const std::string& disk) { return is_disk(disk) && !overlap({disk}, replicated); };
    if (std::ranges::none_of(replicated, is_disk) || std::ranges::none_of(disks->second, is_other)) return {};
    return fmt::format(
        "the volume group {} has a disk beside {}, which is not replicated; move its data with pvmove, "
        "and remove it with vgreduce",
        name, replicated_->name);
  }

 private:
  [[nodiscard]] bool has(Usage::Kind kind) const { return std::ranges::count(provided_, kind, &Usage::kind) > 0; }

  // Follows links, and a bind mount of the pool.
  std::string origin_of(const std::string& path) {
    std::string followed = resolver_.follow(path).path;
    for (const auto& [directory, source] : mount_sources_ | std::views::reverse) {
      if (contains_location(directory, followed))
        return resolver_.follow(source + followed.substr(directory.size())).path;
    }
    return followed;
  }

  bool is_plain_file(const std::string& path) {
    std::error_code ignored;
    return resolver_.follow(path).complete && std::filesystem::is_regular_file(path, ignored);
  }

  bool has_folder(const std::string& path, bool is_served) {
    const MountEntry* mount = resolver_.mount_of(path);
    if (mount != nullptr && is_cluster_file_system(mount->type)) return true;
    if (is_served && mount != nullptr) return provides(*mount) || (has_unknown_layer_ && mount->point != "/");
    return has_unknown_layer_ || has(Usage::Kind::zfs_pool) || provides(path);
  }

  bool provides(const BlockDevice& device) {
    const std::string volume = device.volume_name();
    for (const Usage& storage : provided_) {
      const bool is_device = storage.kind != Usage::Kind::mount_point && resolver_.device_of(storage) == device;
      if (is_device || (!volume.empty() && is_named_in(storage, "/dev/" + volume))) return true;
    }
    const std::optional<BlockDevice> whole = device.whole_disk();
    const std::vector<BlockDevice> below = whole ? std::vector{*whole} : device.members();
    return !below.empty() && std::ranges::all_of(below, [this](const BlockDevice& each) { return provides(each); });
  }

  bool provides(const MountEntry& mount) {
    return std::ranges::any_of(provided_, [&](const Usage& storage) {
      if (storage.kind == Usage::Kind::zfs_pool)
        return mount.type == "zfs" && contains_location(storage.name, mount.source.substr(0, mount.source.find('@')));
      const MountEntry* own = storage.kind == Usage::Kind::mount_point ? resolver_.mount_at(storage.name) : nullptr;
      return own != nullptr && (own->number == mount.number || own->source == mount.source);
    });
  }

  std::string group_of(const std::string& path) {
    const auto device = resolver_.device_of({Usage::Kind::device, path});
    const std::string volume = device                           ? device->volume_name()
                               : may_be_other_than_volume(path) ? ""
                                                                : volume_named(path);
    return volume.substr(0, volume.find('/'));
  }

  // A pool that activates no group may live on one that is active on both nodes.
  bool is_foreign_volume(const std::string& path) {
    const std::string group = group_of(path);
    return !group.empty() && (has(Usage::Kind::active_volumes) || group != group_of(first_disk_));
  }

  Resolver& resolver_;
  bool serves_blocks_;
  std::optional<Usage> replicated_;  // the device that replication provides
  Usage replica_;                    // the disk below it
  Usages provided_;
  std::map<std::string, std::string> mount_sources_;  // by mount point; see ResourceType::mount_source
  std::string first_disk_;
  bool mounts_change_ = false;
  bool has_unknown_layer_ = false;  // an agent may provide storage that hapair does not know
};

// The mount table answers this, because the server's namespaces are kept by mounts.
bool server_runs(const ResourceConfig& resource, Resolver& resolver) {
  const std::string folder(type_of(resource).traits.namespace_folder);
  return !folder.empty() && resolver.mount_at(folder + resource.parameter("netns") + ".mnt") != nullptr;
}

void inspect_resource(ResourceId id, const ResourceConfig& resource, PoolLayers& layers, Resolver& resolver,
                      const MemberDisks& members, ServedStorage& found) {
  const auto report = [&](std::string text, bool is_disk = true) {
    if (!text.empty()) found.outside.push_back({id, std::move(text), false, is_disk});
  };
  const Usages served = type_of(resource).served_storage(resource);
  const bool serves_devices = !served.empty() && served.front().kind == Usage::Kind::device;
  for (const Usage& usage : usages_of(resource)) {
    if (usage.kind == Usage::Kind::active_volumes) report(layers.group_problem(usage, members));
    if (usage.kind != Usage::Kind::device) continue;
    report(layers.device_problem(usage.name, serves_devices));
    const auto device = resolver.device_of(usage);
    if (device && !layers.is_replicated() && !layers.provides(usage.name))
      found.shared_disks.push_back({id.pool, usage.name, shared_identity(*device), device->attribute("size")});
  }
  const bool runs = server_runs(resource, resolver) && layers.are_mounted();
  std::string reported;  // the folders below it add nothing
  for (const Usage& usage : served) {
    if (usage.kind != Usage::Kind::directory || !usage.name.starts_with('/')) continue;
    const std::string path = normal_path_of(usage.name);
    if (!reported.empty() && contains_location(reported, path)) continue;
    const std::string problem = layers.folder_problem(path, runs);
    if (!problem.empty()) reported = path;
    report(problem, false);
  }
}

}  // namespace

bool is_named_in(const Usage& storage, const std::string& path) {
  const std::string normal = normal_path_of(path);
  if (storage.kind == Usage::Kind::zfs_pool) return normal.starts_with("/dev/zvol/" + storage.name + "/");
  if (storage.kind == Usage::Kind::active_volumes || storage.kind == Usage::Kind::volume_group)
    return volume_named(normal).contains('/') && contains_location(storage.name, volume_named(normal));
  return contains_location(normal_path_of(storage.name), normal);
}

std::string not_replicated_text(const std::string& path) {
  return path +
         " is not replicated, so clients would find other data after a move; use the pool's DRBD device, or a "
         "volume of its lvm= or zfs=";
}

Lines plain_disks(const PoolConfig& pool) {
  constexpr std::array kPrefixes{"/dev/sd",
                                 "/dev/vd",
                                 "/dev/xvd",
                                 "/dev/nvme",
                                 "/dev/disk/by-path/",
                                 "/dev/disk/by-id/wwn-",
                                 "/dev/disk/by-id/scsi-",
                                 "/dev/disk/by-id/nvme-",
                                 "/dev/disk/by-id/virtio-",
                                 "/dev/disk/by-id/dm-uuid-mpath-",
                                 "/dev/mapper/mpath"};
  Resolver resolver(usages_in({pool}));
  PoolLayers layers(pool, resolver);
  Lines paths;
  for (const ResourceConfig& resource : pool.resources) {
    for (const Usage& usage : layers.has_unknown_layer() ? Usages() : type_of(resource).served_storage(resource)) {
      const auto begins_with = [&usage](const char* prefix) { return usage.name.starts_with(prefix); };
      if (std::ranges::any_of(kPrefixes, begins_with) && !layers.provides(usage.name)) paths.push_back(usage.name);
    }
  }
  return paths;
}

ServedStorage find_served_storage(const PoolList& pools, const MemberDisks& members, const PoolList& active) {
  ServedStorage found;
  Resolver resolver(usages_in(pools), members);
  for (PoolIndex p = 0; p < pools.size(); ++p) {
    PoolLayers layers(pools[p], resolver);
    if (const auto old = std::ranges::find(active, pools[p].name, &PoolConfig::name); old != active.end())
      layers.note_change_from(PoolLayers(*old, resolver));
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r)
      inspect_resource({p, r}, pools[p].resources[r], layers, resolver, members, found);
  }
  return found;
}

}  // namespace hapair::agent
