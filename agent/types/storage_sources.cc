#include "agent/types/storage_sources.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "agent/storage/layer.h"
#include "agent/types/pool_usages.h"
#include "agent/types/served_storage.h"

namespace hapair::agent {
namespace {

Usages layers_provided_by(const PoolConfig& pool) {
  Usages provided;
  for (const ResourceConfig& resource : pool.resources)
    std::ranges::move(namesake_of(resource).provided_storage(resource), std::back_inserter(provided));
  std::erase_if(provided, [](const Usage& usage) { return usage.kind == Usage::Kind::reserved_disk; });
  return provided;
}

// `provided` is what the pool's resources make available.
std::vector<StorageSource> sources_of_resource(const PoolConfig& pool, const ResourceConfig& resource,
                                               const Usages& provided) {
  const ResourceType& type = namesake_of(resource);
  const std::string mount_point = resource.parameter(type.traits.mount_parameter);
  // The configuration does not say where a ZFS pool or an unknown agent mounts its files.
  const bool may_be_inside =
      !starts_from_disks(pool, resource) &&
      (follows_unknown_work(pool, resource) || std::ranges::count(provided, Usage::Kind::zfs_pool, &Usage::kind) > 0);
  std::vector<StorageSource> sources;
  for (const Usage& usage : usages_of(resource)) {
    if (usage.kind == Usage::Kind::mount_point && resource.kind == ResourceKind::systemd) {
      sources.push_back({usage, usage.name, resource.unit});
    } else if (usage.kind == Usage::Kind::device) {
      const auto contains_it = [&usage](const Usage& layer) { return is_named_in(layer, usage.name); };
      if ((!may_be_inside || usage.name.starts_with("/dev/")) && std::ranges::none_of(provided, contains_it))
        sources.push_back({usage, mount_point});
    } else if (layer_for(usage.kind) != nullptr) {
      sources.push_back({usage, "", usage.settings_file + type.search_settings(resource)});
    }
  }
  return sources;
}

StorageName name_of_source(const StorageSource& source) {
  const Usage& usage = source.usage;
  if (usage.kind == Usage::Kind::mount_point) return {source.key(), "the file system of " + source.detail, true};
  const StorageLayer* layer = layer_for(usage.kind);
  if (layer == nullptr) return {source.key(), usage.name, usage.kind == Usage::Kind::reserved_disk};
  // An array's settings need not say how to find it.
  return {source.key(), fmt::format("{} {}", layer->traits.title, usage.name), usage.kind == Usage::Kind::md_array};
}

}  // namespace

// Reserved disks count only in a pool that names no other storage. Otherwise they are members, which may be replaced.
std::vector<StorageSource> storage_sources(const PoolConfig& pool) {
  const Usages usages = usages_in({pool});
  if (std::ranges::count(usages, Usage::Kind::replica, &Usage::kind) > 0) return {};
  const Usages provided = layers_provided_by(pool);
  std::vector<StorageSource> sources;
  for (const ResourceConfig& resource : pool.resources) {
    for (StorageSource& source : sources_of_resource(pool, resource, provided)) {
      const auto known = std::ranges::find(sources, source.usage, &StorageSource::usage);
      if (known == sources.end()) {
        sources.push_back(std::move(source));
      } else if (known->mount_point.empty()) {
        *known = std::move(source);
      }
    }
  }
  if (!sources.empty()) return sources;
  for (const Usage& usage : usages) {
    if (usage.kind == Usage::Kind::reserved_disk) sources.push_back({usage});
  }
  return sources;
}

// A reservation takes the disks that the pool starts from.
std::vector<StorageName> storage_names(const PoolConfig& pool, const ResourceConfig& resource,
                                       const std::vector<StorageSource>& sources) {
  std::set<StorageKey> keys;
  for (const ResourceConfig& each : pool.resources) {
    if (&each != &resource && (resource.kind != ResourceKind::reservation || !starts_from_disks(pool, each))) continue;
    for (const Usage& usage : usages_of(each)) keys.insert(StorageSource{usage}.key());
  }
  std::vector<StorageName> names;
  for (const StorageSource& source : sources) {
    if (keys.contains(source.key())) names.push_back(name_of_source(source));
  }
  return names;
}

std::vector<StorageName> storage_names(const std::vector<StorageSource>& sources) {
  std::vector<StorageName> names;
  std::ranges::transform(sources, std::back_inserter(names), name_of_source);
  return names;
}

}  // namespace hapair::agent
