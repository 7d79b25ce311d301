#include "agent/types/needs.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

constexpr std::array<std::string_view, 13> kNeedKinds{"program", "module",  "system-id", "file", "route",
                                                      "port",    "account", "same-disk", "disk", "redundant-disk",
                                                      "lvm",     "zfs",     "md"};

bool follows(const PoolConfig& pool, const ResourceConfig& resource, const auto& matches) {
  std::set<std::size_t> seen;
  for (std::vector<std::size_t> open = resource.after; !open.empty();) {
    const std::size_t index = open.back();
    open.pop_back();
    if (!seen.insert(index).second) continue;
    if (matches(pool.resources[index])) return true;
    open.insert(open.end(), pool.resources[index].after.begin(), pool.resources[index].after.end());
  }
  return false;
}

}  // namespace

bool starts_from_disks(const PoolConfig& pool, const ResourceConfig& resource) {
  return !follows(pool, resource, [](const ResourceConfig& each) { return namesake_of(each).traits.creates_storage; });
}

bool starts_after(const PoolConfig& pool, const ResourceConfig& resource, const ResourceConfig& other) {
  return follows(pool, resource, [&other](const ResourceConfig& each) { return each.name == other.name; });
}

bool follows_unknown_work(const PoolConfig& pool, const ResourceConfig& resource) {
  return follows(pool, resource, [](const ResourceConfig& each) {
    return each.kind == ResourceKind::systemd || type_of(each).traits.name.empty();
  });
}

std::string Need::text() const {
  return std::string(kNeedKinds.at(std::to_underlying(kind))) + ":" + name + ":" + detail;
}

std::optional<Need> Need::parse(std::string_view text) {
  const std::size_t first = text.find(':');
  const std::size_t last = text.rfind(':');
  const auto* const kind = std::ranges::find(kNeedKinds, text.substr(0, first));
  if (first == last || kind == kNeedKinds.end()) return std::nullopt;
  return Need{static_cast<Kind>(kind - kNeedKinds.begin()), std::string(text.substr(first + 1, last - first - 1)),
              std::string(text.substr(last + 1))};
}

std::vector<Need> needs_of(const PoolConfig& pool) {
  std::set<Need> needs;
  for (const ResourceConfig& resource : pool.resources) {
    const ResourceType& type = type_of(resource);
    std::set<Need> own(type.traits.software.begin(), type.traits.software.end());
    type.add_needs(resource, pool, own);
    for (const Usage& usage : resource.is_standard() ? usages_of(resource) : Usages()) {
      if (usage.kind == Usage::Kind::device && usage.name.starts_with('/')) own.insert({Need::Kind::disk, usage.name});
    }
    if (!starts_from_disks(pool, resource))
      std::erase_if(own, [](const Need& need) { return need.kind >= Need::Kind::disk; });
    needs.merge(own);
  }
  return {needs.begin(), needs.end()};
}

}  // namespace hapair::agent
