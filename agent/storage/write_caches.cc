#include "agent/storage/write_caches.h"

#include <fmt/core.h>

namespace hapair::agent {
namespace {

CacheRisk set_sync(const std::string& dataset, const char* value, const char* cause) {
  return CacheFinding{
      fmt::format("{} {}; run on the node that has it: zfs set sync={} {}", dataset, cause, value, dataset),
      {"zfs", "set", fmt::format("sync={}", value), dataset}};
}

CacheRisk unknown(const std::string& name, const char* program) {
  return CacheFinding{
      fmt::format("hapair cannot tell how {} caches writes, because `{}` failed", name, program), {}, false};
}

}  // namespace

CacheRisk CacheSearch::of_device(const std::string& path) {
  for (const std::string& location : resolver_.locations_of(Usage{Usage::Kind::device, path})) {
    const std::string name = location.substr(location.find('/') + 1);
    const auto sync = reports_.zfs_sync.find(name);
    if (location.starts_with("zfs/") && sync != reports_.zfs_sync.end() && sync->second != "always")
      return set_sync(name, "always", "keeps writes in memory");
    if (location.starts_with("lvm/") && reports_.thin_volumes.contains(name))
      return CacheFinding{name + " is a thin or VDO volume, which saves its block map late; use a plain volume"};
    if (location.starts_with("lvm/") && reports_.unanswered.contains("lvm/")) return unknown(name, "lvm lvs");
    if (location.starts_with("zfs/") && zfs_unanswered(name)) return unknown(name, "zfs get sync");
  }
  return std::nullopt;
}

CacheRisk CacheSearch::of_flushed(const std::string& path) {
  constexpr std::string_view kVolumes = "/dev/zvol/";
  const MountEntry* mount = resolver_.mount_of(path);
  const std::string dataset = path.starts_with(kVolumes)                 ? path.substr(kVolumes.size())
                              : mount != nullptr && mount->type == "zfs" ? mount->source
                                                                         : "";
  if (zfs_unanswered(dataset)) return unknown(dataset, "zfs get sync");
  const auto sync = reports_.zfs_sync.find(dataset);
  if (sync == reports_.zfs_sync.end() || sync->second != "disabled") return std::nullopt;
  return set_sync(dataset, "standard", "ignores flushes");
}

CacheRisk CacheSearch::of_datasets(const std::string& directory) {
  if (CacheRisk own = of_flushed(directory)) return own;
  const MountEntry* mount = resolver_.mount_of(directory);
  for (const auto& [dataset, sync] : reports_.zfs_sync) {
    if (mount != nullptr && mount->type == "zfs" && sync == "disabled" && dataset.starts_with(mount->source + "/"))
      return set_sync(dataset, "standard", "ignores flushes");
  }
  return std::nullopt;
}

CacheRisk CacheSearch::of_unflushed(const std::string& directory) {
  const MountEntry* mount = directory.empty() ? nullptr : resolver_.mount_at(directory);
  if (mount == nullptr) return std::nullopt;
  if (mount->type != "zfs") {
    if (!mount->device() || ("," + mount->super_options + ",").contains(",sync,")) return std::nullopt;
    return CacheFinding{directory +
                        " is mounted without the option sync; move or restart the pool, so that hapair "
                        "adds it, or add it to your own mount"};
  }
  if (zfs_unanswered(mount->source)) return unknown(mount->source, "zfs get sync");
  for (const auto& [dataset, sync] : reports_.zfs_sync) {
    if (sync != "always" && (dataset + "/").starts_with(mount->source + "/"))
      return set_sync(dataset, "always", "keeps changes in memory");
  }
  return std::nullopt;
}

bool CacheSearch::is_device(const std::string& path) {
  return path.starts_with("/dev/") || resolver_.device_of({Usage::Kind::device, path});
}

bool CacheSearch::zfs_unanswered(const std::string& dataset) const {
  return reports_.unanswered.contains("zfs/" + dataset.substr(0, dataset.find('/')));
}

}  // namespace hapair::agent
