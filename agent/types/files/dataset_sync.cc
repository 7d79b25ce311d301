#include "agent/types/files/dataset_sync.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include "agent/storage/mount_table.h"
#include "agent/types/files/child.h"
#include "agent/types/files/settings.h"
#include "agent/types/files/volume_name.h"

namespace hapair::files {
namespace {

using agent::without_partition;

std::vector<std::string> exported_datasets(const std::vector<std::string>& devices, const std::string& folder) {
  constexpr std::string_view kVolumes = "/dev/zvol/";
  std::vector<std::string> names;
  for (const std::string& device : devices) {
    const std::string path = std::filesystem::path(device).lexically_normal();
    if (path.starts_with(kVolumes)) names.push_back(path.substr(kVolumes.size()));
  }
  for (const agent::MountEntry& mount : folder.empty() ? std::vector<agent::MountEntry>() : agent::read_mount_table()) {
    if (mount.type == "zfs" && lies_in(mount.point, folder)) names.push_back(mount.source);
  }
  std::erase_if(names, [](const std::string& name) { return name.contains('@'); });  // snapshots are read-only
  return names;
}

std::map<std::string, std::string> sync_values_in(const std::string& output) {
  std::map<std::string, std::string> values;
  for (const std::string& line : split_trimmed(output, "\n")) {
    if (const std::vector<std::string> fields = split_trimmed(line, "\t"); fields.size() == 2)
      values[fields[0]] = fields[1];
  }
  return values;
}

}  // namespace

std::expected<void, std::string> ensure_dataset_sync(const std::vector<std::string>& devices, const std::string& folder,
                                                     DatasetSync least, SyncCaller caller) {
  const std::vector<std::string> names = exported_datasets(devices, folder);
  if (names.empty() || least == DatasetSync::any) return {};
  // hapaird ends a start at its own timeout.
  const std::chrono::seconds limit = caller == SyncCaller::monitor ? std::chrono::seconds(4) : std::chrono::hours(1);
  const auto failure = [](const std::expected<std::string, std::string>& ran, const std::string& what) {
    return std::unexpected("cannot make " + what +
                           " keep acknowledged writes: " + (ran ? "zfs does not list it" : ran.error()));
  };
  std::vector<std::string> query{"zfs", "get", "-H", "-o", "name,value", "--", "sync"};
  for (const std::string& name : names) {
    query.push_back(name);
    if (without_partition(name) != name) query.push_back(without_partition(name));
  }
  // It fails for a partition's name, but still lists the others.
  Child listing(query);
  if (!listing.ends_within(limit)) return {};
  const auto listed = listing.wait();
  const std::map<std::string, std::string> values = sync_values_in(listing.output());
  std::vector<std::string> change;
  for (const std::string& name : names) {
    const auto found = values.contains(name) ? values.find(name) : values.find(without_partition(name));
    if (found == values.end()) return failure(listed, name);
    const bool suffices = found->second == "always" || (found->second == "standard" && least == DatasetSync::standard);
    if (!suffices && std::ranges::count(change, found->first) == 0) change.push_back(found->first);
  }
  if (change.empty()) return {};
  const std::string first = change.front();
  change.insert(change.begin(), {"zfs", "set", least == DatasetSync::always ? "sync=always" : "sync=standard"});
  Child setting(change);
  if (!setting.ends_within(limit)) return {};
  if (const auto set = setting.wait(); !set) return failure(set, first);
  return {};
}

}  // namespace hapair::files
