#include "agent/types/outside/node_scan.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/escape.h"

namespace hapair::cli::outside {
namespace {

using UsageKind = agent::Usage::Kind;

// udev's link for a tag of fstab(5). Other text is returned as it is.
std::string link_for_tag(const std::string& source) {
  constexpr std::array<std::string_view, 5> kTags{"UUID", "LABEL", "PARTUUID", "PARTLABEL", "ID"};
  const std::string tag = source.substr(0, source.find('='));
  if (tag == source || std::ranges::count(kTags, tag) == 0) return source;
  std::string value = source.substr(tag.size() + 1);
  if (value.size() > 1 && (value.front() == '"' || value.front() == '\'') && value.back() == value.front())
    value = value.substr(1, value.size() - 2);
  std::string link = "/dev/disk/by-" + in_lower_case(tag) + "/";
  for (const char letter : value) {
    const auto byte = static_cast<unsigned char>(letter);
    const bool plain = byte > 0x7f || letters_and(std::string(1, letter), "#+-.:=@_");
    link += plain ? std::string(1, letter) : fmt::format("\\x{:02x}", byte);
  }
  return link;
}

// See UsageRecords.
std::optional<std::string> read_usage_records(const std::string& run_dir) {
  const std::string folder = run_dir + "/storage";
  if (::access(folder.c_str(), R_OK | X_OK) != 0 && errno != ENOENT) return std::nullopt;
  std::string records;
  for (const std::string& name : names_in(folder)) records += settings_in(fmt::format("{}/{}", folder, name));
  return records;
}

}  // namespace

NodeScan::NodeScan(const agent::PoolList& pools, const agent::MemberDisks& members, const std::string& run_dir)
    : pools_(pools), resolver_(agent::usages_in(pools), members), records_(read_usage_records(run_dir)) {
  for (const agent::ResourceId id : resources()) add_places(id);
}

std::vector<agent::ResourceId> NodeScan::resources() const {
  std::vector<agent::ResourceId> ids;
  for (agent::PoolIndex p = 0; p < pools_.size(); ++p) {
    for (std::size_t r = 0; r < pools_[p].resources.size(); ++r) ids.push_back({p, r});
  }
  return ids;
}

void NodeScan::add_places(agent::ResourceId id) {
  const agent::ResourceType& type = agent::namesake_of(resource(id));
  agent::Usages usages = agent::all_usages_of(resource(id));
  for (const agent::Usages& more : {type.provided_storage(resource(id)), type.served_storage(resource(id))}) {
    for (const agent::Usage& usage : more) {
      const bool is_extra = usage.kind == UsageKind::device || usage.kind == UsageKind::directory;
      if (is_extra && usage.name.starts_with('/') && std::ranges::count(usages, usage) == 0) usages.push_back(usage);
    }
  }
  for (const agent::Usage& usage : usages) {
    if (usage.kind == UsageKind::mount_point || usage.kind == UsageKind::directory) {
      folders_.push_back({id, resolver_.follow(usage.name).path});
      if (usage.kind == UsageKind::mount_point) mount_points_.push_back(folders_.back());
    } else if (usage.kind == UsageKind::replica || (usage.checkable() && usage.kind != UsageKind::reserved_disk)) {
      for (const std::string& location : resolver_.locations_of(usage)) storage_.push_back({id, location});
    }
  }
}

agent::Locations NodeScan::source_locations(const std::string& source) {
  const std::string path = link_for_tag(source);
  if (path.starts_with('/')) return resolver_.locations_of(agent::Usage{UsageKind::device, path});
  return {"zfs/" + source.substr(0, source.find('@'))};
}

Owner NodeScan::owner_overlapping(const agent::Locations& locations) const {
  for (const Place& place : storage_) {
    if (agent::overlap({place.location}, locations)) return place.owner;
  }
  return std::nullopt;
}

Owner NodeScan::owner_of_source(const std::string& source) { return owner_overlapping(source_locations(source)); }

Owner NodeScan::owner_containing(const std::string& source) {
  for (const std::string& location : source_locations(source)) {
    for (const Place& place : storage_) {
      if (agent::contains_location(place.location, location)) return place.owner;
    }
  }
  return std::nullopt;
}

Owner NodeScan::owner_of_mount(const agent::MountEntry& mount) {
  if (mount.type == "zfs") return owner_of_source(mount.source);
  const auto device = mount.device();
  return device ? owner_overlapping(resolver_.locations_of(*device)) : std::nullopt;
}

Owner NodeScan::owner_of_mount_point(const std::string& path) {
  const auto place = std::ranges::find(mount_points_, resolver_.follow(path).path, &Place::location);
  return place == mount_points_.end() ? Owner() : place->owner;
}

Owner NodeScan::owner_of_folder(const std::string& path) {
  const std::string followed = resolver_.follow(path).path;
  for (const std::vector<Place>* places : {&folders_, &aliases_}) {
    for (const Place& place : *places) {
      if (agent::contains_location(place.location, followed)) return place.owner;
    }
  }
  const agent::MountEntry* mount = resolver_.mount_of(followed);
  return mount == nullptr || mount->point == "/" ? std::nullopt : owner_of_mount(*mount);
}

Owner NodeScan::owner_of_folder_below(const std::string& path) {
  const std::string followed = resolver_.follow(path).path;
  for (const Place& place : folders_) {
    if (followed == "/" || agent::contains_location(followed, place.location)) return place.owner;
  }
  for (const agent::MountEntry& mount : resolver_.mounts()) {
    if (const Owner owner = agent::contains_location(followed, mount.point) ? owner_of_mount(mount) : Owner())
      return owner;
  }
  return std::nullopt;
}

void NodeScan::add_alias(agent::ResourceId owner, const std::string& path) {
  aliases_.push_back({owner, resolver_.follow(path).path});
}

bool NodeScan::is_started(const agent::MountEntry& mount) const {
  const auto device = mount.device();
  if (device && is_started(*device)) return true;
  if (mount.type == "zfs")
    return is_started(agent::Usage{UsageKind::zfs_pool, mount.source.substr(0, mount.source.find('/'))});
  return is_started(agent::Usage{UsageKind::mount_point, mount.point});
}

bool NodeScan::is_started(const agent::Usage& usage) const {
  return !records_ || records_->contains(" " + escaped(usage.text()) + "\n");
}

bool NodeScan::is_started(const agent::BlockDevice& device) const {
  return !records_ || std::ranges::count(files::split_trimmed(*records_, ", \n"), device.id()) > 0;
}

bool NodeScan::pool_runs(agent::PoolIndex pool, std::initializer_list<std::string_view> names) const {
  return std::ranges::any_of(pools_[pool].resources, [names](const agent::ResourceConfig& each) {
    return std::ranges::count(names, each.unit.empty() ? each.agent : each.unit) > 0;
  });
}

}  // namespace hapair::cli::outside
