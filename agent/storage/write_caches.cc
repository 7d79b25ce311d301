#include "agent/storage/write_caches.h"

#include <fmt/core.h>
#include <algorithm>
#include <iterator>
#include "agent/storage/layer.h"

namespace hapair::agent {

CacheRisk unknown_cache(const std::string& name, const char* program) {
  return {{fmt::format("hapair cannot tell how {} caches writes, because `{}` failed", name, program), {}, false}};
}

CacheRisk chosen_cache(std::string cause) { return {{.cause = std::move(cause), .tolerated = true}}; }

CacheSearch::CacheSearch(const Usages& usages, const ToolReports& reports, const std::vector<std::string>& own_mounts)
    : resolver_(usages), reports_(reports) {
  for (const std::string& directory : own_mounts) own_mounts_.insert(resolver_.follow(directory).path);
}

CacheRisk CacheSearch::of_device(const std::string& path) {
  for (const std::string& location : resolver_.locations_of(Usage{Usage::Kind::device, path})) {
    const StorageLayer* layer = layer_named(location);
    if (layer == nullptr) continue;
    CacheRisk risk = layer->cache_risk(location.substr(location.find('/') + 1), CacheUse::device, reports_);
    if (!risk.empty()) return risk;
  }
  return {};
}

CacheRisk CacheSearch::of_flushed(const std::string& path) {
  for (const StorageLayer* layer : storage_layers()) {
    if (const std::string volume = layer->volume_at(path); !volume.empty())
      return layer->cache_risk(volume, CacheUse::flushed, reports_);
  }
  return of_mount(resolver_.mount_of(path), CacheUse::flushed);
}

CacheRisk CacheSearch::of_datasets(const std::string& directory) { return of_tree(directory, CacheUse::flushed); }

CacheRisk CacheSearch::of_unflushed(const std::string& directory) { return of_tree(directory, CacheUse::unflushed); }

bool CacheSearch::is_device(const std::string& path) {
  return path.starts_with("/dev/") || resolver_.device_of({Usage::Kind::device, path});
}

// Where the pool does not run, the file system around its empty directory says nothing.
CacheRisk CacheSearch::of_tree(const std::string& directory, CacheUse use) {
  const MountEntry* top = directory.empty() ? nullptr : resolver_.mount_of(directory);
  const std::string path = resolver_.follow(directory).path;
  if (top == nullptr || (top->point != path && (use == CacheUse::unflushed || top->point == "/"))) return {};
  CacheRisk risks;
  for (const MountEntry& mount : resolver_.mounts()) {
    if (&mount == top || (mount.point != path && contains_location(path, mount.point)))
      std::ranges::move(of_mount(&mount, use), std::back_inserter(risks));
  }
  return risks;
}

// A layer that is also a file system has the same name in the mount table.
CacheRisk CacheSearch::of_mount(const MountEntry* mount, CacheUse use) const {
  if (mount == nullptr) return {};
  if (const StorageLayer* layer = layer_named(mount->type)) return layer->cache_risk(mount->source, use, reports_);
  if (use != CacheUse::unflushed || !mount->device() || ("," + mount->options + ",").contains(",ro,")) return {};
  if (mount->type == "btrfs")
    return {{mount->point + " is on Btrfs, which saves renames, removals and new folders late; use XFS, ext4 or ZFS"}};
  if (("," + mount->super_options + ",").contains(",sync,")) return {};
  // XFS shows the option after a remount, but then still saves changes of names late.
  const bool own = own_mounts_.contains(mount->point);
  return {{.cause = mount->point + " is mounted without the option sync; " +
                    (own ? "move or restart the pool, so that hapair adds it" : "add it, and mount it again"),
           .tolerated = own}};
}

}  // namespace hapair::agent
