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

Usages ResourceType::provided_storage(const ResourceConfig& resource) const {
  using Kind = Usage::Kind;
  Usages provided = usages(resource);
  std::erase_if(provided, [](const Usage& usage) {
    return usage.name.empty() || usage.kind < Kind::reserved_disk || usage.kind > Kind::md_array;
  });
  return provided;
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

const TypeTraits& service_of(const PoolConfig& pool) {
  for (const ResourceConfig& resource : pool.resources) {
    if (const TypeTraits& traits = namesake_of(resource).traits; !traits.service.empty()) return traits;
  }
  return type_named("").traits;
}

}  // namespace hapair::agent
