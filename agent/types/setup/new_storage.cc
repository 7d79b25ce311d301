#include "agent/types/setup/new_storage.h"

#include "agent/types/pool_usages.h"

namespace hapair::cli {

std::vector<std::string> NewStorage::add_volumes_in(const std::string& folder) {
  std::vector<std::string> names;
  for (const agent::Usage& usage : agent::usages_in({*pool})) {
    if (usage.kind != agent::Usage::Kind::device || !usage.name.starts_with(folder)) continue;
    devices.push_back(usage.name);
    names.push_back(usage.name.substr(folder.size()));
  }
  return names;
}

}  // namespace hapair::cli
