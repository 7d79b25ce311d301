#include "agent/storage/write_caches.h"

#include <fmt/core.h>
#include "agent/storage/layer.h"

namespace hapair::agent {

CacheRisk unknown_cache(const std::string& name, const char* program) {
  return CacheFinding{
      fmt::format("hapair cannot tell how {} caches writes, because `{}` failed", name, program), {}, false};
}

CacheRisk CacheSearch::of_device(const std::string& path) {
  for (const std::string& location : resolver_.locations_of(Usage{Usage::Kind::device, path})) {
    const StorageLayer* layer = layer_named(location);
    if (layer == nullptr) continue;
    if (CacheRisk risk = layer->cache_risk(location.substr(location.find('/') + 1), CacheUse::device, reports_))
      return risk;
  }
  return std::nullopt;
}

CacheRisk CacheSearch::of_flushed(const std::string& path) {
  for (const StorageLayer* layer : storage_layers()) {
    if (const std::string volume = layer->volume_at(path); !volume.empty())
      return layer->cache_risk(volume, CacheUse::flushed, reports_);
  }
  return of_mount(resolver_.mount_of(path), CacheUse::flushed);
}

CacheRisk CacheSearch::of_datasets(const std::string& directory) {
  return of_mount(resolver_.mount_of(directory), CacheUse::flushed_tree);
}

CacheRisk CacheSearch::of_unflushed(const std::string& directory) {
  const MountEntry* mount = directory.empty() ? nullptr : resolver_.mount_at(directory);
  if (mount == nullptr || !mount->device()) return of_mount(mount, CacheUse::unflushed_tree);
  if (mount->type == "btrfs")
    return CacheFinding{directory +
                        " is on Btrfs, which saves renames, removals and new folders late; use XFS, ext4 or ZFS"};
  if (("," + mount->super_options + ",").contains(",sync,")) return std::nullopt;
  return CacheFinding{directory +
                      " is mounted without the option sync; move or restart the pool, so that hapair "
                      "adds it, or add it to your own mount"};
}

bool CacheSearch::is_device(const std::string& path) {
  return path.starts_with("/dev/") || resolver_.device_of({Usage::Kind::device, path});
}

// A layer that is also a file system has the same name in the mount table.
CacheRisk CacheSearch::of_mount(const MountEntry* mount, CacheUse use) const {
  const StorageLayer* layer = mount == nullptr ? nullptr : layer_named(mount->type);
  return layer == nullptr ? CacheRisk() : layer->cache_risk(mount->source, use, reports_);
}

}  // namespace hapair::agent
