#include "agent/types/resource_type.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "agent/base/os/text.h"

namespace hapair::agent {

#define HAPAIR_TYPES(folder) Types folder##_types();
#include "agent/types/folders.inc"
#undef HAPAIR_TYPES

namespace {

std::map<std::string_view, const ResourceType*> registered_types() {
  std::map<std::string_view, const ResourceType*> types;
#define HAPAIR_TYPES(folder) \
  for (const ResourceType* type : folder##_types()) types.emplace(type->traits.name, type);
#include "agent/types/folders.inc"
#undef HAPAIR_TYPES
  return types;
}

const ResourceType& type_named(std::string_view name) {
  static const PlainType kUnknown({.name = ""}, PlainType::Runs::in_processes, {});
  static const auto kTypes = registered_types();
  const auto found = kTypes.find(name);
  return found == kTypes.end() ? kUnknown : *found->second;
}

}  // namespace

void ResourceType::drop_live_parameters(ResourceConfig& resource) const {
  std::erase_if(resource.parameters,
                [this](const auto& each) { return std::ranges::count(traits.live_parameters, each.first) > 0; });
}

ActionResult after_kernel_check(ActionResult done, const ProcessResult& check, const std::string& reason) {
  done.took += check.took;
  if (check.end != ProcessResult::End::exited || check.code == 0) return done;
  done.outcome = ActionOutcome::failed;
  done.reason = reason;
  return done;
}

// The names of the types without an agent have a colon, which no agent's name has.
const ResourceType& namesake_of(const ResourceConfig& resource) {
  if (resource.kind == ResourceKind::ocf) return type_named(resource.agent);
  if (resource.kind == ResourceKind::address) return type_named("address:");
  return type_named(resource.kind == ResourceKind::systemd ? "systemd:" : "scsi:reservation");
}

const ResourceType& type_of(const ResourceConfig& resource) {
  return resource.kind != ResourceKind::ocf || resource.is_standard() ? namesake_of(resource) : type_named("");
}

ResourceConfig without_live_parameters(ResourceConfig resource) {
  if (resource.provider != "heartbeat") type_of(resource).drop_live_parameters(resource);  // Debian's need a restart
  return resource;
}

Lines widened_access(const PoolList& active, const PoolList& next) {
  Lines refusals;
  for (const PoolConfig& pool : next) {
    const auto old_pool = std::ranges::find(active, pool.name, &PoolConfig::name);
    if (old_pool == active.end()) continue;
    const auto clients_of = [](const ResourceConfig& resource) {
      std::string list = resource.parameter(type_of(resource).traits.access_parameter);
      std::ranges::replace(list, ',', ' ');
      return std::string(trimmed(list));
    };
    for (const ResourceConfig& resource : pool.resources) {
      const TypeTraits& traits = type_of(resource).traits;
      const auto was_limited = [&](const ResourceConfig& old) {
        const std::string clients = clients_of(old);
        return type_of(old).traits.service == traits.service && !clients.empty() && clients != "*";
      };
      if (traits.access_parameter.empty() || !clients_of(resource).empty() ||
          std::ranges::none_of(old_pool->resources, was_limited))
        continue;
      refusals.push_back(fmt::format("{}/{}: without {}, every host would have access; {}", pool.name.view(),
                                     resource.name, traits.access_parameter,
                                     resource.provider != "hapair" ? "keep one, or remove the pool first"
                                     : traits.serves_blocks        ? R"(write "none" for no host, or "*" for all)"
                                                                   : R"(keep one, or write "*" for all)"));
    }
  }
  return refusals;
}

const TypeTraits& service_of(const PoolConfig& pool) {
  for (const ResourceConfig& resource : pool.resources) {
    if (const TypeTraits& traits = namesake_of(resource).traits; !traits.service.empty()) return traits;
  }
  return type_named("").traits;
}

}  // namespace hapair::agent
