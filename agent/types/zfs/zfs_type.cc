// hapair's and Debian's agents for ZFS pools.
#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "agent/types/resource_type.h"
#include "agent/types/zfs/zfs_members.h"

namespace hapair::agent {
namespace {

// As many as fit into one fact. Only keys on the node's own system count, because others may move with a pool.
std::string key_files_of(const std::string& pool) {
  constexpr std::string_view kScheme = "file://";
  constexpr std::size_t kMostBytes = 390;
  if (!is_zfs_pool_imported(pool)) return {};
  const ProcessResult listed = run_attached(key_list_command(pool), std::chrono::seconds(20));
  Resolver resolver;
  std::string list;
  for (const std::string& location : files::split_trimmed(listed.out, "\n")) {
    if (!location.starts_with(kScheme)) continue;
    const std::string file = location.substr(kScheme.size());
    const MountEntry* mount = resolver.mount_of(file);
    if (mount != nullptr && mount->point == "/" && letters_and(file, "/._- ") && path_exists(file) &&
        list.size() + file.size() < kMostBytes && !list.contains(file + "|"))
      list += file + "|";
  }
  return list;
}

// The resources that export its datasets and volumes check how those cache writes.
class Zfs final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::zfs_pool, resource.parameter("pool")}};
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  std::string search_settings(const ResourceConfig& resource) const override {
    return resource.parameter("importargs");
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    // With -d, the pool may be in files or in devices that are not scanned.
    if (!resource.parameter("importargs").contains("-d"))
      needs.insert({Need::Kind::zfs_pool, resource.parameter("pool")});
  }
  // A trial import opens the disks exclusively, so the check of its needs reads their labels instead.
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    // A key file that only the owner has would leave its datasets locked here.
    const std::string key = resource.name + " key files";
    std::ignore = rehearsal.differs(key, key_files_of(resource.parameter("pool")));
    for (const std::string& file : files::split_trimmed(rehearsal.owners(key), "|")) {
      if (!path_exists(file))
        rehearsal.add({true, "the ZFS key " + file + " does not exist", "copy it from the other node"});
    }
  }
};

}  // namespace

Types zfs_types() {
  static const Zfs kType({.name = "ZFS",
                          .software = {{Need::Kind::program, "zpool", "zfsutils-linux"}, {Need::Kind::module, "zfs"}},
                          .fits_gate = true});
  return {&kType};
}

}  // namespace hapair::agent
