#include "agent/types/job/job_type.h"

#include "agent/base/os/text.h"
#include "agent/types/job/job_timer.h"
#include "agent/types/resource_type.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// The agent's further parameters. A ZFS pool has no resource that mounts, so its server names the folder.
ParameterList storage_of(const PoolConfig& pool) {
  Lines mounts;
  Lines served;
  Lines groups;
  for (const ResourceConfig& resource : pool.resources) {
    const ResourceType& type = type_of(resource);
    if (!type.traits.mount_parameter.empty()) mounts.push_back(resource.parameter(type.traits.mount_parameter));
    if (!type.traits.namespace_folder.empty()) served.push_back(resource.parameter("directory"));
    if (resource.is("LVM-activate")) groups.push_back(resource.parameter("vgname"));
  }
  const Lines& folders = mounts.empty() ? served : mounts;
  return {{"directory", folders.empty() ? "" : folders.front()},
          {"mounts", joined(mounts, "\n")},
          {"groups", joined(groups, "\n")}};
}

class Job final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig&) const override { return {}; }
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    return {{Usage::Kind::node_name, "systemd unit " + resource.parameter("timer")}};
  }
  ParameterList corrections(const ResourceConfig& resource, ResourceAction, const std::set<std::string>&,
                            const PoolList& pools) const override {
    const auto is_this = [&resource](const ResourceConfig& each) { return &each == &resource; };
    for (const PoolConfig& pool : pools) {
      if (std::ranges::any_of(pool.resources, is_this)) return storage_of(pool);
    }
    return {};
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    const job::TimedCalls calls(std::chrono::seconds(20));
    const std::string name = resource.parameter("timer");
    const auto timer = job::ask_timer(calls, name);
    if (timer && !timer->loaded) {
      rehearsal.add({false, "systemd cannot load " + name, "copy it and its service from the other node"});
    } else if (timer && job::has_drop_in(calls, timer->service) == false) {
      rehearsal.add({false, timer->service + " does not follow the pool", "", kPrepareCommand});
    }
  }
};

}  // namespace

bool precedes_jobs(const ResourceConfig& resource) {
  const TypeTraits& traits = namesake_of(resource).traits;
  return resource.type != kJobType && traits.service.empty() && traits.address_parameter.empty();
}

// A job has no clients, and DRBD holds its writes like any others, so it fits the packet gate.
Types job_types() {
  static const Job kType({.name = "systemd-timer", .creates_storage = false, .fits_gate = true});
  return {&kType};
}

}  // namespace hapair::agent
