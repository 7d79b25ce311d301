#include "agent/types/setup/new_storage.h"

#include <algorithm>
#include "agent/types/pool_usages.h"

namespace hapair::cli {

std::vector<NewStorage::Volume> NewStorage::add_volumes_in(const std::string& folder, std::uint64_t usable_mib) {
  constexpr std::uint64_t kStateMiB = 32;
  const agent::Usages data = agent::data_usages(*pool);
  std::vector<Volume> volumes;
  for (const agent::Usage& usage : agent::usages_in({*pool})) {
    if (usage.kind != agent::Usage::Kind::device || !usage.name.starts_with(folder)) continue;
    devices.push_back(usage.name);
    volumes.push_back({usage.name.substr(folder.size()), std::ranges::count(data, usage) > 0 ? 0 : kStateMiB});
    usable_mib -= std::min(usable_mib, volumes.back().mib);
  }
  const auto sharing = static_cast<std::uint64_t>(std::ranges::count(volumes, 0U, &Volume::mib));
  for (Volume& volume : volumes) {
    if (volume.mib == 0) volume.mib = usable_mib * kUsedPercent / 100 / sharing;
  }
  return volumes;
}

}  // namespace hapair::cli
