// The agents for LVM volume groups.
#include "agent/types/lvm/lvm_rehearsal.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {
namespace {

class LvmActivate final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  // With lvmlockd, the nodes share the volume group, so only single volumes can be exclusive.
  Usages usages(const ResourceConfig& resource) const override {
    const std::string group = resource.parameter("vgname");
    const std::string volume = resource.parameter("lvname");
    const bool shared = resource.parameter("vg_access_mode") == "lvmlockd";
    if (volume.empty()) return {{Usage::Kind::active_volumes, shared ? "" : group}};
    if (resource.parameter("activation_mode") == "shared") return {};
    return {{Usage::Kind::active_volumes, group + "/" + volume}, {Usage::Kind::volume_group, shared ? "" : group}};
  }
  Usages provided_storage(const ResourceConfig& resource) const override {
    const std::string volume = resource.parameter("lvname");
    return {{Usage::Kind::active_volumes, resource.parameter("vgname") + (volume.empty() ? "" : "/" + volume)}};
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    if (resource.parameter("vg_access_mode") == "system_id") needs.insert({Need::Kind::system_id});
    const std::string partial = resource.parameter("partial_activation");
    const bool whole = partial.empty() || partial == "false" || partial == "no" || partial == "0";
    const char* usual = resource.provider == "hapair" ? "degraded" : "";
    needs.insert({Need::Kind::volume_group, resource.parameter("vgname"), whole ? usual : "partial"});
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    rehearse_activation(resource.parameter("vgname"), rehearsal);
  }
};

}  // namespace

Types lvm_types() {
  static const LvmActivate kActivate({.name = "LVM-activate",
                                      .software = {{Need::Kind::program, "lvm", "lvm2"}},
                                      .live_parameters = {"partial_activation"},
                                      .fits_gate = true});
  static const PlainType kOlder({.name = "LVM"}, PlainType::Runs::in_kernel,
                                {{Usage::Kind::active_volumes, "volgrpname"}});
  static const PlainType kLocks({.name = "lvmlockd", .node_wide = true}, PlainType::Runs::in_kernel, {});
  return {&kActivate, &kOlder, &kLocks};
}

}  // namespace hapair::agent
