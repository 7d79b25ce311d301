#include "agent/types/zfs/dataset_copies.h"

#include <unistd.h>
#include <map>
#include "agent/types/filesystem/mount_copies.h"
#include "agent/types/filesystem/other_namespaces.h"

namespace hapair::files {

void detach_dataset_copies(std::istream& datasets, std::set<std::string> numbers) {
  constexpr useconds_t kPauseUs = 10'000;
  std::map<std::string, std::string> points;
  for (std::string name, mounts, point;
       std::getline(datasets, name, '\t') && std::getline(datasets, mounts, '\t') && std::getline(datasets, point);)
    points[name] = mounts == "on" && point.starts_with('/') && point != "/" ? point : "";
  std::map<std::string, MountCopies> copies;
  Eviction eviction;
  const Instant deadline = SystemClock().now() + std::chrono::seconds(10);
  for (bool more = true; more && SystemClock().now() < deadline; ::usleep(kPauseUs)) {
    // Another file system may get the number of a freed one, so only those that are still there count.
    std::set<std::string> present;
    for (const agent::MountEntry& mount : agent::read_mount_table()) numbers.erase(mount.number);
    for_other_namespaces([&](const MountNamespace& space) {
      for (agent::MountEntry mount : space.mounts) {
        const auto dataset = points.find(mount.source.substr(0, mount.source.find('@')));
        if (mount.type != "zfs" || dataset == points.end()) {
          numbers.erase(mount.number);
          continue;
        }
        mount.point = dataset->second;
        copies.try_emplace(mount.number, "", mount.point, std::vector{mount});
        present.insert(mount.number);
      }
    });
    // An export removes the mount points. A copy that is in use then lives on, but in no mount table.
    std::erase_if(numbers, [&eviction](const std::string& number) {
      const std::set<pid_t> users = users_of({}, number);
      eviction.signal(users);
      return users.empty();
    });
    more = !numbers.empty();
    for (const std::string& number : present) more |= copies.at(number).free_disk(eviction);
  }
}

}  // namespace hapair::files
