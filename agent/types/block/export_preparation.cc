#include "agent/types/block/export_preparation.h"

#include "agent/base/os/folders.h"
#include "agent/types/block/client_volumes.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/resource_type.h"

namespace hapair::cli {
namespace {

// The disk below an exported DRBD device shows the same data.
std::vector<std::string> exported_disks(const agent::PoolList& pools) {
  std::set<std::string> paths;
  for (const agent::PoolConfig& pool : pools) {
    for (const agent::ResourceConfig& resource : pool.resources) {
      for (const agent::Usage& usage : agent::type_of(resource).served_storage(resource)) {
        if (usage.kind == agent::Usage::Kind::device && usage.name.starts_with("/dev/")) paths.insert(usage.name);
      }
    }
    if (const auto drbd = agent::drbd_of(pool); drbd && paths.contains(drbd->device())) paths.insert(drbd->disk);
  }
  return {paths.begin(), paths.end()};
}

}  // namespace

void plan_exported_disks(const agent::PoolList& pools, Steps& steps) {
  constexpr const char* kFile = "/etc/udev/rules.d/64-hapair-exports.rules";
  std::vector<std::string> hidden;
  for (const std::string& path : exported_disks(pools)) {
    const auto disk = agent::BlockDevice::at(path);
    const auto volumes = disk ? block::volumes_on(*disk) : std::vector<agent::BlockDevice>();
    if (disk && !block::used_by_node(*disk).empty()) continue;
    hidden.push_back(path);
    for (const agent::BlockDevice& volume : volumes) {
      if (volume.attribute("dm/uuid").starts_with("part")) continue;
      steps.push_back({.what = "deactivate " + volume.display_name() + ", which belongs to a client of " + path,
                       .command = block::deactivation_of(volume),
                       .remedy = "stop whatever uses it on this node",
                       .urgent = true});
    }
  }
  const std::string rules = block::rules_against_activation(hidden);
  if (!path_exists("/run/udev/control") || (rules.empty() && !path_exists(kFile))) return;
  if (plan_file("keep clients' volumes and arrays inactive", kFile, std::string(kWrittenByPrepare) + rules, steps))
    steps.push_back({.what = "make udev read its rules", .command = {"udevadm", "control", "--reload"}});
}

}  // namespace hapair::cli
