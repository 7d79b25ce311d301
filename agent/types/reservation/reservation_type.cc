// The type `scsi:reservation`.
#include "agent/types/resource_type.h"

namespace hapair::agent {
namespace {

class Reservation final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    Usages usages;
    for (const std::string& device : resource.devices) usages.push_back({Usage::Kind::reserved_disk, device});
    return usages;
  }
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    Usages names = usages(resource);
    for (Usage& disk : names) disk = {Usage::Kind::name, "disk " + disk.name};
    return names;
  }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    const int missing = resource.max_missing_disks;
    for (const std::string& device : resource.devices)
      needs.insert(missing == 0 ? Need{Need::Kind::disk, device}
                                : Need{Need::Kind::redundant_disk, device, std::to_string(missing)});
  }
  // The fence device's monitor reads the keys of these disks.
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}
};

}  // namespace

Types reservation_types() {
  static const Reservation kType({.name = "scsi:reservation", .creates_storage = false});
  return {&kType};
}

}  // namespace hapair::agent
