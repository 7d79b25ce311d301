// ZFS pools as a storage layer.
#include <fmt/core.h>
#include "agent/storage/layer.h"
#include "agent/types/files/volume_name.h"
#include "agent/types/zfs/zfs_identity.h"
#include "agent/types/zfs/zfs_members.h"
#include "agent/types/zfs/zfs_output.h"

namespace hapair::agent {
namespace {

void take_vdevs(const std::string& pool, const std::string& output, ToolReports& reports) {
  Resolver resolver;
  reports.members.erase("zfs/" + pool);
  for (const std::string& path : vdev_paths_in(output, true)) reports.add_member("zfs/" + pool, path, resolver);
}

void take_sync_settings(const std::string& output, ToolReports& reports) {
  for (const auto& row : rows_in(output, '\t')) reports.cache_settings["zfs/" + row[0]] = row[1];
}

CacheRisk set_sync(const std::string& dataset, const char* value, const char* cause) {
  return {{fmt::format("{} {}; run on the node that has it: zfs set sync={} {}", dataset, cause, value, dataset),
           {"zfs", "set", fmt::format("sync={}", value), dataset}}};
}

class ZfsLayer final : public StorageLayer {
 public:
  using StorageLayer::StorageLayer;

  Members members(const MemberSearch& search) const override { return zfs_members(search); }
  std::optional<StorageIdentity> identify(const MemberSearch& search) const override {
    return identify_zfs_pool(search);
  }

  std::optional<std::string> holder(const std::string& name, Resolver&) const override {
    if (is_zfs_pool_imported(name)) return "the ZFS pool " + name + " is imported";
    return std::nullopt;
  }

  std::vector<std::string> space_command() const override {
    return {"zfs", "list", "-Hp", "-o", "used,available,name", "--"};
  }

  std::string volume_at(const std::string& path) const override {
    constexpr std::string_view kVolumes = "/dev/zvol/";
    return path.starts_with(kVolumes) ? path.substr(kVolumes.size()) : "";
  }

  std::vector<ToolQuery> queries(const std::set<std::string>& names) const override {
    std::vector<ToolQuery> queries;
    for (const std::string& pool : names) {
      if (!is_zfs_pool_imported(pool)) continue;
      queries.push_back({vdev_list_command(pool), std::bind_front(take_vdevs, pool)});
      queries.push_back({{"zfs", "get", "-H", "-r", "-t", "filesystem,volume", "-o", "name,value", "sync", pool},
                         take_sync_settings,
                         "zfs/" + pool});
    }
    return queries;
  }

  CacheRisk cache_risk(const std::string& name, CacheUse use, const ToolReports& reports) const override {
    if (reports.unanswered.contains("zfs/" + name.substr(0, name.find('/'))))
      return unknown_cache(name, "zfs get sync");
    auto found = reports.cache_settings.find("zfs/" + name);
    if (found == reports.cache_settings.end()) found = reports.cache_settings.find("zfs/" + without_partition(name));
    if (found == reports.cache_settings.end()) return {};
    const std::string dataset = found->first.substr(found->first.find('/') + 1);
    if (use == CacheUse::flushed)
      return found->second == "disabled" ? set_sync(dataset, "standard", "ignores flushes") : CacheRisk();
    return found->second == "always" ? CacheRisk() : set_sync(dataset, "always", "keeps writes in memory");
  }
};

}  // namespace

const StorageLayer& zfs_layer() {
  static const ZfsLayer kLayer({.prefix = "zfs",
                                .title = "the ZFS pool",
                                .usage = Usage::Kind::zfs_pool,
                                .volume_name = "zd",
                                .asked_while_active = true});
  return kLayer;
}

}  // namespace hapair::agent
