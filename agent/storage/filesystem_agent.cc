#include "agent/storage/filesystem_agent.h"

#include <algorithm>

namespace hapair::agent {
namespace {

// The agent uses the device's name as a regular expression, in which '.' matches any character.
bool agent_would_match(std::string_view name, std::string_view text) {
  return !std::ranges::search(text, name, [](char found, char wanted) {
            return wanted == '.' || found == wanted;
          }).empty();
}

// Another pool's device counts even if it is not mounted, because that pool may start during this stop.
bool has_lookalike(const MountEntry& own, const std::vector<PoolConfig>& pools, Resolver& resolver) {
  const bool mounted = std::ranges::any_of(resolver.mounts(), [&own](const MountEntry& other) {
    return other.number != own.number && agent_would_match(own.source, other.source + " " + other.point);
  });
  return mounted || std::ranges::any_of(pools, [&](const PoolConfig& pool) {
           return std::ranges::any_of(pool.resources, [&](const ResourceConfig& other) {
             if (other.agent != "Filesystem") return false;
             const auto device = resolver.device_of({Usage::Kind::device, other.parameter("device")});
             return device && device != own.device() && agent_would_match(own.source, device->display_name());
           });
         });
}

// Finds a recorded path to the same disk, which a container may still have mounted. Mounting through a different path
// would give the disk two writers on one node.
std::optional<BlockDevice> earlier_path(const BlockDevice& named, const std::set<std::string>& recorded,
                                        Resolver& resolver) {
  for (const std::string& id : recorded) {
    std::optional<BlockDevice> earlier = BlockDevice::with_id(id);
    if (earlier && resolver.locations_of(*earlier) == resolver.locations_of(named)) return earlier;
  }
  return std::nullopt;
}

}  // namespace

ParameterList filesystem_corrections(const ResourceConfig& resource, ResourceAction action,
                                     const std::set<std::string>& recorded, const std::vector<PoolConfig>& pools) {
  if (resource.type != "ocf:heartbeat:Filesystem") return {};
  const std::vector<Usage> usages = usages_of(resource);
  if (usages.empty() || usages.front().kind != Usage::Kind::device) return {};
  Resolver resolver(pools);
  const std::optional<BlockDevice> named = resolver.device_of(usages.front());
  const MountEntry* mount = resolver.mount_at(resource.parameter("directory"));
  std::optional<BlockDevice> used = mount == nullptr ? std::nullopt : mount->device();
  if (mount == nullptr && named && action == ResourceAction::start) used = earlier_path(*named, recorded, resolver);
  if (!used) return {};
  ParameterList corrections;
  const bool same_disk = named && resolver.locations_of(*named) == resolver.locations_of(*used);
  if (named != used && (same_disk || recorded.contains(used->id())) && resource.parameter("device").starts_with('/'))
    corrections.emplace_back("device", used->display_name());
  if (action == ResourceAction::stop && has_lookalike(*mount, pools, resolver))
    corrections.emplace_back("options", "bind");
  return corrections;
}

}  // namespace hapair::agent
