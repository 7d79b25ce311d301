#include "agent/types/zfs/pool_holders.h"

#include <filesystem>
#include <vector>
#include "agent/storage/holder_kernel.h"
#include "agent/storage/holder_names.h"
#include "agent/types/files/settings.h"

namespace hapair::files {

std::string name_pool_holders(const std::string& pool, std::set<std::string> points) {
  agent::BusyMounts busy{.points = std::move(points)};
  for (const std::string& pid : agent::one_process_per_namespace()) {
    for (const agent::MountEntry& mount : agent::read_mount_table(pid)) {
      if (mount.type == "zfs" && lies_in(mount.source.substr(0, mount.source.find('@')), pool))
        busy.numbers.insert(mount.number);
    }
  }
  std::vector<std::string> holders = agent::mount_holders(busy);
  std::vector<agent::BlockDevice> volumes;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator link("/dev/zvol/" + pool, error), end; !error && link != end;
       link.increment(error)) {
    if (auto volume = agent::BlockDevice::at(link->path())) volumes.push_back(std::move(*volume));
  }
  if (auto holder = agent::find_any_user(volumes)) holders.push_back(std::move(*holder));
  return agent::first_holders(holders);
}

}  // namespace hapair::files
