#include "agent/rules/unmapped_paths.h"

#include <fmt/core.h>
#include <algorithm>
#include <map>
#include <set>
#include "agent/storage/disk_layers.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// The paths of each such disk, by its location. multipathd adds a new path to a map by itself, and a path that is
// offline may be left over from an earlier connection.
std::map<std::string, std::vector<std::string>> unmapped_disks(Resolver& resolver) {
  std::map<std::string, std::vector<std::string>> paths;
  std::set<std::string> mapped;
  for (const BlockDevice& device : resolver.devices()) {
    if (device.whole_disk() || !device.members().empty() || device.attribute("device/state").ends_with("offline"))
      continue;
    const std::string& location = *resolver.locations_of(device).begin();
    paths[location].push_back(device.display_name());
    if (multipath_map_of(device)) mapped.insert(location);
  }
  std::erase_if(paths, [&mapped](const auto& disk) { return disk.second.size() < 2 || mapped.contains(disk.first); });
  return paths;
}

}  // namespace

std::vector<std::pair<ResourceId, std::string>> find_unmapped_paths(const PoolList& pools, const MemberDisks& members) {
  std::vector<std::pair<ResourceId, std::string>> problems;
  Resolver resolver(usages_in(pools), members);
  const auto disks = unmapped_disks(resolver);
  for (PoolIndex p = 0; p < pools.size() && !disks.empty(); ++p) {
    if (std::ranges::count(usages_in({pools[p]}), Usage::Kind::replica, &Usage::kind) > 0) continue;
    std::set<std::string> reported;
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      Locations used;
      for (const Usage& usage : usages_of(pools[p].resources[r])) used.merge(resolver.locations_of(usage));
      std::vector<std::string> found;
      for (const auto& [location, paths] : disks) {
        if (overlap({location}, used) && reported.insert(location).second) found.push_back(joined(paths, " and "));
      }
      if (found.empty()) continue;
      problems.emplace_back(
          ResourceId{p, r},
          fmt::format("{} are paths to one disk of {}, but have no multipath map{}; install multipath-tools and use "
                      "the map, or connect only one path",
                      found.front(), pools[p].name.view(),
                      found.size() > 1 ? fmt::format(" ({} of its disks have none)", found.size()) : ""));
    }
  }
  return problems;
}

}  // namespace hapair::agent
