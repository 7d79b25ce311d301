#include "agent/storage/write_caches.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include "agent/config/block_targets.h"
#include "agent/config/file_servers.h"
#include "agent/types/nfs/nfs_exports.h"

namespace hapair::agent {
namespace {

struct CacheFinding {
  std::string cause;  // includes the remedy
  std::vector<std::string> command{};
  bool certain = true;
};
using MaybeCache = std::optional<CacheFinding>;

bool has_item(const std::string& list, char separator, const std::string& item) {
  return (separator + list + separator).contains(separator + item + separator);
}

MaybeCache set_sync(const std::string& dataset, const char* value, const char* cause) {
  return CacheFinding{
      fmt::format("{} {}; run on the node that has it: zfs set sync={} {}", dataset, cause, value, dataset),
      {"zfs", "set", fmt::format("sync={}", value), dataset}};
}

MaybeCache unknown(const std::string& name, const char* program) {
  return CacheFinding{
      fmt::format("hapair cannot tell how {} caches writes, because `{}` failed", name, program), {}, false};
}

// Without `implementation`, the agent prefers tgt.
bool uses_tgt(const ResourceConfig& lun) {
  const std::string implementation = lun.parameter("implementation");
  return implementation.empty() ? ::access("/usr/sbin/tgtadm", X_OK) == 0 : implementation == "tgt";
}

// tgt flushes each write if the caching mode page has its WCE bit clear.
bool tgt_flushes_each_write(const ResourceConfig& lun) {
  constexpr std::string_view kCachingPage = "mode_page=8:0:18:";
  constexpr unsigned long kWriteCacheEnabled = 4;
  const std::string more = lun.parameter("additional_parameters");
  const std::size_t page = more.find(kCachingPage);
  const bool cache_off = page != std::string::npos && lun.parameter("tgt_bstype") != "aio" &&
                         (std::strtoul(&more[page + kCachingPage.size()], nullptr, 0) & kWriteCacheEnabled) == 0;
  return cache_off || (has_item(lun.parameter("tgt_bsoflags"), ':', "sync") && lun.parameter("tgt_bstype") != "aio");
}

class CacheSearch {
 public:
  CacheSearch(const std::vector<PoolConfig>& pools, const ToolReports& reports) : resolver_(pools), reports_(reports) {}

  MaybeCache of(const ResourceConfig& resource) {
    if (resource.agent == "iSCSILogicalUnit") return uses_tgt(resource) ? of_tgt(resource) : of_lio(resource);
    if (resource.agent == "nvmet-namespace") {
      const std::string path = resource.parameter("backing_path");
      if (is_device(path)) return of_device(path);
      return CacheFinding{"nvmet does not flush the blocks that it allocates in a file; export a block device"};
    }
    if (const auto target = target_of(resource)) {
      for (const block::Disk& disk : target->disks) {
        if (MaybeCache cache = of_device(disk.device)) return cache;
      }
    }
    if (resource.agent == "smb-server" && resource.parameter("durable") == "false")
      return CacheFinding{"Samba acknowledges writes from memory; remove the parameter durable"};
    if (!resource.is_file_server() && resource.agent != "exportfs") return std::nullopt;
    if (has_async_export(resource)) return CacheFinding{"the export is async; replace that option with sync"};
    return of_datasets(resource.parameter("directory"));
  }

 private:
  static bool has_async_export(const ResourceConfig& resource) {
    if (resource.agent != "nfs-server") return has_item(resource.parameter("options"), ',', "async");
    return std::ranges::any_of(files::parse_exports(settings_of(resource)).exports, [](const files::NfsExport& entry) {
      return std::ranges::any_of(entry.clients, &files::NfsClient::is_async);
    });
  }

  // Checks a served directory, and the ZFS datasets below its own.
  MaybeCache of_datasets(const std::string& directory) {
    if (MaybeCache own = of_flushed(directory)) return own;
    const MountEntry* mount = resolver_.mount_of(directory);
    for (const auto& [dataset, sync] : reports_.zfs_sync) {
      if (mount != nullptr && mount->type == "zfs" && sync == "disabled" && dataset.starts_with(mount->source + "/"))
        return set_sync(dataset, "standard", "ignores flushes");
    }
    return std::nullopt;
  }

  bool is_device(const std::string& path) {
    return path.starts_with("/dev/") || resolver_.device_of({Usage::Kind::device, path});
  }

  [[nodiscard]] bool zfs_unanswered(const std::string& dataset) const {
    return reports_.unanswered.contains("zfs/" + dataset.substr(0, dataset.find('/')));
  }

  MaybeCache of_tgt(const ResourceConfig& lun) {
    const std::string path = lun.parameter("path");
    const std::string type = lun.parameter("tgt_bstype");
    if (!type.empty() && type != "rdwr" && type != "aio") return std::nullopt;  // no local storage
    if (tgt_flushes_each_write(lun)) return of_flushed(path);
    if (is_device(path) && (type == "aio" || has_item(lun.parameter("tgt_bsoflags"), ':', "direct")))
      return of_device(path);
    return CacheFinding{R"(tgt does not flush it; set the parameters "tgt_bstype": "rdwr" and "tgt_bsoflags": "sync")"};
  }

  MaybeCache of_lio(const ResourceConfig& lun) {
    if (lun.parameter("liot_bstype") != "fileio") return of_device(lun.parameter("path"));
    return CacheFinding{"LIO's fileio writes to the page cache; export a block device with liot_bstype block"};
  }

  // Checks the device behind a target that flushes only when its client does.
  MaybeCache of_device(const std::string& path) {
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

  // Checks the storage behind a server that flushes before it acknowledges a write.
  MaybeCache of_flushed(const std::string& path) {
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

  Resolver resolver_;
  const ToolReports& reports_;
};

}  // namespace

std::vector<VolatileCache> find_volatile_caches(const std::vector<PoolConfig>& pools, const ToolReports& reports) {
  std::vector<VolatileCache> caches;
  CacheSearch search(pools, reports);
  for (PoolIndex p = 0; p < pools.size(); ++p) {
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      MaybeCache found = search.of(pools[p].resources[r]);
      if (!found) continue;
      caches.push_back({{p, r},
                        fmt::format("{}/{} {} lose acknowledged writes when its node fails: {}", pools[p].name.view(),
                                    pools[p].resources[r].name, found->certain ? "can" : "might", found->cause),
                        std::move(found->command)});
    }
  }
  return caches;
}

}  // namespace hapair::agent
