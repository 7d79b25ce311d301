#include "agent/tools/cli/setup/lasting_names.h"

#include <fmt/core.h>
#include <algorithm>
#include <vector>
#include "agent/storage/disk_names.h"
#include "agent/types/files/settings.h"

namespace hapair::cli {

std::string with_lasting_name(const std::string& entry) {
  const std::size_t end = std::min(entry.find_first_of(" \t"), entry.size());
  return agent::lasting_path(entry.substr(0, end)) + entry.substr(end);
}

void use_lasting_names(PlannedPool& pool) {
  pool.device = agent::lasting_path(pool.device);
  for (auto& [key, values] : pool.options) {
    if (key == "lun" || key == "state") std::ranges::transform(values, values.begin(), with_lasting_name);
  }
}

void use_lasting_replica_names(const std::string& node, const std::string& partner,
                               const std::function<std::string(const std::string&)>& on_partner, PlannedPool& pool) {
  std::vector<std::string> words = pool.drbd.starts_with('/')
                                       ? std::vector{node + "=" + pool.drbd, partner + "=" + pool.drbd}
                                       : files::split_trimmed(pool.drbd, " ");
  bool replaced = false;
  for (std::string& word : words) {
    const std::string owner = word.substr(0, word.find('='));
    const std::string path = word.substr(std::min(owner.size() + 1, word.size()));
    if (!agent::is_kernel_name(path) || (owner != node && owner != partner)) continue;
    const std::string lasting = owner == node ? agent::lasting_path(path) : on_partner(path);
    replaced |= lasting != path;
    word = fmt::format("{}={}", owner, lasting);
  }
  if (replaced) pool.drbd = joined(words, " ");
}

}  // namespace hapair::cli
