// The two ways in which a boot imports ZFS pools: from the cache file, and by a scan of all disks.
#include <fmt/core.h>
#include <algorithm>
#include "agent/base/os/folders.h"
#include "agent/types/outside/node_scan.h"
#include "agent/types/outside/zfs_cache.h"

namespace hapair::cli::outside {
namespace {

constexpr const char* kZfsCache = "/etc/zfs/zpool.cache";
constexpr const char* kImportScan = "zfs-import-scan.service";

bool has_own_zfs_pools(NodeScan& scan) {
  const std::string folder = "/proc/spl/kstat/zfs/";
  return std::ranges::any_of(names_in(folder), [&](const std::string& name) {
    return path_exists(folder + name + "/state") && !scan.owner_of_source(name);
  });
}

}  // namespace

void scan_zfs(NodeScan& scan) {
  for (const agent::ResourceId id : scan.resources()) {
    if (!scan.resource(id).is("ZFS")) continue;
    const std::string pool = scan.resource(id).parameter("pool");
    const auto edit = [pool](const std::string& cache) { return without_cached_pool(cache, pool); };
    if (const std::string cache = settings_in(kZfsCache); edit(cache) != cache) {
      scan.report({.resource = id,
                   .text = fmt::format("{} lists {}, so a boot imports it without hapair", kZfsCache, pool),
                   .repair = {.what = fmt::format("remove the pools' entries from {}", kZfsCache),
                              .file = kZfsCache,
                              .edit = edit},
                   .routine = true});
    }
    if (units_starting(kImportScan).empty()) continue;
    Finding finding{id,
                    fmt::format("{} is enabled, so a boot can import {} without hapair", kImportScan, pool),
                    {.before_edit = {disabling_step(kImportScan)}}};
    if (has_own_zfs_pools(scan))
      finding.manual_remedy =
          "let zfs-import-cache.service import this node's own ZFS pools, and then run: systemctl disable " +
          std::string(kImportScan);
    scan.report(std::move(finding));
  }
}

}  // namespace hapair::cli::outside
