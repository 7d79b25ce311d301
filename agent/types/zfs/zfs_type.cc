// hapair's and Debian's agents for ZFS pools.
#include "agent/types/resource_type.h"

namespace hapair::agent {
namespace {

// The resources that export its datasets and volumes check how those cache writes.
class Zfs final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::zfs_pool, resource.parameter("pool")}};
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    // With -d, the pool may be in files or in devices that are not scanned.
    if (!resource.parameter("importargs").contains("-d"))
      needs.insert({Need::Kind::zfs_pool, resource.parameter("pool")});
  }
};

}  // namespace

Types zfs_types() {
  static const Zfs kType(
      {.name = "ZFS", .software = {{Need::Kind::program, "zpool", "zfsutils-linux"}, {Need::Kind::module, "zfs"}}});
  return {&kType};
}

}  // namespace hapair::agent
