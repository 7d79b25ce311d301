#include "agent/types/zfs/zfs_identity.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <tuple>
#include <vector>

#include "agent/base/os/folders.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/identification.h"
#include "agent/types/zfs/zfs_label.h"
#include "agent/types/zfs/zfs_members.h"

namespace hapair::agent {
namespace {

// The files and devices that the options -d name, directly or by their folder. All devices if there is no such option.
std::vector<std::string> paths_of_import(const std::string& arguments) {
  std::vector<std::string> paths;
  bool limited = false;
  std::istringstream words(arguments);
  for (std::string word; words >> word;) {
    if (!word.starts_with("-d")) continue;
    std::string place = word.substr(2);
    if (place.empty()) words >> place;
    limited = true;
    std::error_code ignored;
    if (!std::filesystem::is_directory(place, ignored)) paths.push_back(place);
    for (const std::string& name : names_in(place)) paths.push_back(std::filesystem::path(place) / name);
  }
  if (limited) return paths;
  for (const BlockDevice& device : BlockDevice::all()) paths.push_back(device.display_name());
  return paths;
}

// A device that another one is built on is read through that one. Volumes hold the clients' data, and DRBD may hold
// its I/O.
bool may_be_vdev(const BlockDevice& device) {
  const BlockDevice disk = device.whole_disk().value_or(device);
  return device.holders().empty() && disk.holders().empty() && accepts_commands(disk) &&
         disk.attribute("dm/suspended") != "1" && device.attribute("size") != "0" &&
         std::ranges::none_of(std::array{"zd", "drbd", "sr", "fd"},
                              [&disk](const char* prefix) { return disk.kernel_name().starts_with(prefix); });
}

// All disks are read at once, as an import does.
std::map<std::string, StorageIdentity> pools_by_guid(const MemberSearch& search) {
  std::set<std::string> partitioned;
  for (const BlockDevice& device : BlockDevice::all()) {
    if (const auto disk = device.whole_disk()) partitioned.insert(disk->kernel_name());
  }
  std::vector<std::pair<std::optional<BlockDevice>, std::future<std::optional<ZfsLabelHead>>>> reads;
  for (const std::string& path : paths_of_import(search.detail)) {
    const std::optional<BlockDevice> device = BlockDevice::at(path);
    std::error_code ignored;
    if (device ? !may_be_vdev(*device) : !std::filesystem::is_regular_file(path, ignored)) continue;
    reads.emplace_back(device, std::async(read_zfs_label, path, device && partitioned.contains(device->kernel_name())));
  }
  std::map<std::string, StorageIdentity> pools;
  for (auto& [device, read] : reads) {
    const std::optional<ZfsLabelHead> label = read.get();
    if (!label || label->pool != search.name) continue;
    StorageIdentity& pool = pools[std::to_string(label->pool_guid)];
    pool.layer = std::to_string(label->pool_guid);
    pool.generation = std::max(pool.generation, label->txg);
    const std::string member = std::to_string(label->disk_guid);
    pool.parts.push_back(device ? part_on(*device, member) : StoragePart{.content = member});
  }
  const std::string imported = imported_zfs_guid(search.name);
  std::erase_if(pools, [&](const auto& pool) {
    return imported.empty() ? path_exists(stale_zfs_mark(search.name, pool.first)) : pool.first != imported;
  });
  return pools;
}

}  // namespace

std::optional<StorageIdentity> identify_zfs_pool(const MemberSearch& search) {
  std::map<std::string, StorageIdentity> pools = pools_by_guid(search);
  if (pools.empty()) {
    std::ignore = zfs_members(search);  // reads the partition tables that the partner has written
    pools = pools_by_guid(search);
  }
  return pools.size() == 1 ? std::optional(pools.begin()->second) : std::nullopt;
}

}  // namespace hapair::agent
