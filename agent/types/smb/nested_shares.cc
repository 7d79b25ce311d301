#include "agent/types/smb/nested_shares.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <set>

namespace hapair::files {
namespace {

using Users = std::optional<std::set<std::u32string>>;  // not set: every user

std::set<std::u32string> folded_names(const std::vector<std::string>& names) {
  std::set<std::u32string> folded;
  for (const std::string& name : names) folded.insert(case_folded(name));
  return folded;
}

Users readers_of(const SmbShare& share) {
  if (share.users.empty()) return std::nullopt;
  std::set<std::u32string> names = folded_names(share.users);
  names.merge(folded_names(share.writers));
  return names;
}

Users writers_of(const SmbShare& share) { return share.read_only ? folded_names(share.writers) : readers_of(share); }

bool includes_all(const Users& listed, const Users& others) {
  return !listed || (others && std::ranges::includes(*listed, *others));
}

}  // namespace

std::vector<std::string> bypassed_shares(const std::vector<SmbShare>& shares) {
  std::vector<std::string> sentences;
  for (const SmbShare& share : shares) {
    for (const SmbShare& above : shares) {
      if (!share.folder.starts_with(above.folder + "/") ||
          (includes_all(readers_of(share), readers_of(above)) && includes_all(writers_of(share), writers_of(above))))
        continue;
      sentences.push_back(fmt::format(
          "the share {0} gives some users less than they get through {1}, which has its folder; give those users the "
          "same rights in {0}, or share folders side by side. Groups are not looked up",
          share.name, above.name));
    }
  }
  return sentences;
}

}  // namespace hapair::files
