#include "agent/storage/resolver.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <ranges>
#include <utility>

#include "agent/storage/layer.h"

namespace hapair::agent {
namespace {

constexpr int kMaxLinks = 40;

// Turns udev's "NAME-part2" into "NAME/part2", so that the disk's location contains the partition's.
std::string with_partition_split(std::string path) {
  const std::size_t at = path.rfind("-part");
  if (at != std::string::npos && path.find_first_not_of("0123456789", at + 5) == std::string::npos) path[at] = '/';
  return path;
}

// Some bridges and emulators give all their disks the same WWID. So only these forms are used, combined with the size.
std::string disk_identity(const BlockDevice& disk) {
  constexpr std::array<std::string_view, 4> kUniqueForms{"naa.", "eui.", "uuid.", "nvme."};
  std::string wwid = disk.attribute("wwid");
  if (wwid.empty()) wwid = disk.attribute("device/wwid");
  const bool unique = std::ranges::any_of(kUniqueForms, [&](std::string_view form) { return wwid.starts_with(form); });
  return unique ? wwid + "+" + disk.attribute("size") : disk.id();
}

// What a device mapper or md device adds to the locations of its members.
std::string layer_of(const BlockDevice& device) {
  const std::string uuid = device.attribute("dm/uuid");
  if (uuid.starts_with("mpath-")) return {};
  if (uuid.starts_with("part")) return "/" + uuid.substr(0, uuid.find('-'));
  const std::string volume = device.volume_name();
  return volume.empty() ? "/" + device.kernel_name() : "/lvm/" + volume;
}

}  // namespace

bool contains_location(std::string_view outer, std::string_view inner) {
  return inner.starts_with(outer) && (inner.size() == outer.size() || inner[outer.size()] == '/');
}

bool overlap(const Locations& one, const Locations& other) {
  return std::ranges::any_of(one, [&other](const std::string& here) {
    return std::ranges::any_of(other, [&here](const std::string& there) {
      return contains_location(here, there) || contains_location(there, here);
    });
  });
}

Resolver::Resolver(const Usages& usages, MemberDisks members) : members_(std::move(members)) {
  for (const Usage& usage : usages) {
    if (usage.kind != Usage::Kind::mount_point) continue;
    pool_mount_points_.insert(follow(usage.name).path);
    links_.clear();  // they must not be followed below it
  }
}

const std::vector<MountEntry>& Resolver::mounts() {
  if (!mounts_) mounts_ = read_mount_table();
  return *mounts_;
}

const std::vector<BlockDevice>& Resolver::devices() {
  if (!devices_) devices_ = BlockDevice::all();
  return *devices_;
}

bool Resolver::may_hang(const std::string& directory) {
  constexpr std::array<std::string_view, 8> kRemote{"nfs", "cifs", "smb", "fuse", "ceph", "autofs", "lustre", "zfs"};
  const auto remote = [&](const MountEntry& mount) {
    return mount.point == directory &&
           std::ranges::any_of(kRemote, [&mount](std::string_view type) { return mount.type.starts_with(type); });
  };
  return pool_mount_points_.contains(directory) || std::ranges::any_of(mounts(), remote);
}

const std::optional<std::string>& Resolver::link_at(const std::string& path) {
  const auto [entry, fresh] = links_.try_emplace(path);
  std::error_code error;
  if (fresh && !may_hang(path)) entry->second = std::filesystem::read_symlink(path, error).string();
  return entry->second;
}

// Like realpath(3), but the path need not exist.
Resolver::Followed Resolver::follow(const std::string& path) {
  std::string open = path;
  std::string done;
  bool complete = true;
  for (int links = 0; !open.empty();) {
    const std::string part = open.substr(0, open.find('/'));
    open.erase(0, part.size() + 1);
    if (part.empty() || part == ".") continue;
    if (part == "..") {
      done.erase(std::min(done.rfind('/'), done.size()));
      continue;
    }
    done.append("/").append(part);
    if (!complete) continue;
    const std::optional<std::string>& target = link_at(done);
    complete = target.has_value();
    if (!target || target->empty() || ++links > kMaxLinks) continue;
    done.erase(target->starts_with('/') ? 0 : done.rfind('/'));
    open.insert(0, *target + "/");
  }
  return {done.empty() ? "/" : done, complete};
}

const MountEntry* Resolver::mount_at(const std::string& directory) {
  const MountEntry* mount = mount_of(directory);
  return mount != nullptr && mount->point == follow(directory).path ? mount : nullptr;
}

const MountEntry* Resolver::mount_of(const std::string& path) {
  const std::string followed = follow(path).path;
  const MountEntry* found = nullptr;
  for (const MountEntry& mount : mounts()) {
    const bool has_it = mount.point == "/" || contains_location(mount.point, followed);
    if (has_it && (found == nullptr || mount.point.size() >= found->point.size())) found = &mount;
  }
  return found;
}

std::optional<BlockDevice> Resolver::device_of(const Usage& usage) {
  if (usage.kind == Usage::Kind::mount_point) {
    const MountEntry* mount = mount_at(usage.name);
    if (mount == nullptr || mount->type == "gfs2" || mount->type == "ocfs2") return std::nullopt;
    // A bind mount's device belongs to whoever mounted it first.
    const bool first = &*std::ranges::find(mounts(), mount->number, &MountEntry::number) == mount;
    return first ? mount->device() : std::nullopt;
  }
  const bool names_device = usage.kind == Usage::Kind::device || usage.kind == Usage::Kind::reserved_disk ||
                            usage.kind == Usage::Kind::md_array || usage.kind == Usage::Kind::replica;
  if (!names_device) return std::nullopt;
  const Followed followed = follow(usage.name);
  return followed.complete ? BlockDevice::at(followed.path) : std::nullopt;
}

Locations Resolver::locations_of(const Usage& usage) {
  switch (usage.kind) {
    case Usage::Kind::device:
    case Usage::Kind::reserved_disk:
    case Usage::Kind::md_array:
      return device_locations(usage);
    case Usage::Kind::mount_point:
    case Usage::Kind::directory:
      return {"path" + follow(usage.name).path};
    case Usage::Kind::active_volumes:
    case Usage::Kind::volume_group:
      return volume_locations(usage.name);
    case Usage::Kind::zfs_pool:
      return with_members("zfs/" + usage.name);
    case Usage::Kind::replica:
      return usage.name.starts_with('/') ? device_locations(usage) : with_members("drbd/" + usage.name);
    case Usage::Kind::name:
    case Usage::Kind::node_name:
      return {"name/" + usage.name + "."};  // the dot keeps one name from containing another
    case Usage::Kind::address:
      return {"address/" + usage.name};
    case Usage::Kind::network_namespace:
      return {"netns/" + usage.name};
  }
  return {};
}

Locations Resolver::device_locations(const Usage& usage) {
  const std::optional<BlockDevice> device = device_of(usage);
  Locations locations = device ? locations_of(*device) : Locations{};
  const std::string followed = follow(usage.name).path;
  locations.insert("path" + (followed.starts_with("/dev/") ? with_partition_split(followed) : followed));
  for (const StorageLayer* layer : storage_layers()) {
    const std::string volume = layer->volume_at(std::filesystem::path(usage.name).lexically_normal());
    if (volume.empty()) continue;
    const bool hides_disks = !layer->traits.volume_name.empty();
    const std::string location = std::string(layer->traits.prefix) + "/" + volume;
    if (hides_disks || !device) locations.merge(with_members(hides_disks ? with_partition_split(location) : location));
    break;
  }
  return locations;
}

Locations Resolver::volume_locations(const std::string& name) {
  Locations locations = with_members("lvm/" + name);
  for (const BlockDevice& device : devices()) {
    if (!contains_location(name, device.volume_name())) continue;
    const Locations& below = locations_of(device);
    locations.insert(below.begin(), below.end());
  }
  return locations;
}

Locations Resolver::with_members(const std::string& location) const {
  Locations locations{location};
  for (const auto& [container, disks] : members_) {
    if (!contains_location(container, location)) continue;
    for (const std::string& disk : disks) locations.insert(std::string(disk).append("/").append(location));
  }
  return locations;
}

const Locations& Resolver::locations_of(const BlockDevice& device) {
  const std::string name = device.kernel_name();
  if (const auto known = located_.find(name); known != located_.end()) return known->second;
  Locations locations = locate(device);
  return located_[name] = std::move(locations);
}

Locations Resolver::locate(const BlockDevice& device) {
  const std::optional<BlockDevice> disk = device.whole_disk();
  const std::vector<BlockDevice> below = disk ? std::vector{*disk} : device.members();
  if (below.empty()) return {"disk/" + disk_identity(device)};
  const std::string layer = disk ? "/part" + device.attribute("partition") : layer_of(device);
  Locations locations;
  if (layer.starts_with("/lvm/")) locations.insert(layer.substr(1));
  for (const BlockDevice& member : below) {
    for (const std::string& location : locations_of(member)) locations.insert(location + layer);
  }
  return locations;
}

}  // namespace hapair::agent
