#include "agent/rules/change_rules.h"

#include <fmt/core.h>
#include <algorithm>
#include <iterator>
#include "agent/rules/config_rules.h"
#include "agent/rules/disk_record.h"
#include "agent/types/access_change.h"

namespace hapair::agent {

ChangeFindings check_change(const AgentConfig& active, const AgentConfig& next) {
  constexpr std::size_t kMostNotes = 20;
  AccessChange access = access_change(active.pools, next.pools);
  ChangeFindings found{std::move(access.refusals), {}};
  // The record on disk may be a moment behind the active configuration.
  std::ranges::move(new_problems(reused_disk_numbers(next, {}), reused_disk_numbers(next, active.pools)),
                    std::back_inserter(found.problems));
  for (std::size_t i = 0; i < std::min(access.widenings.size(), kMostNotes); ++i)
    found.notes.push_back("Access widens in " + access.widenings[i]);
  if (access.widenings.size() > kMostNotes)
    found.notes.push_back(
        fmt::format("Access widens in {} more ways; see hapair check", access.widenings.size() - kMostNotes));
  return found;
}

}  // namespace hapair::agent
