#include "agent/types/nfs/nfs_versions.h"

#include <algorithm>
#include <array>
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

constexpr std::array<std::string_view, 4> kNfsVersions{"3", "4.0", "4.1", "4.2"};

}  // namespace

std::expected<std::vector<std::string>, std::string> parse_nfs_versions(const std::string& list) {
  const std::vector<std::string> given = split_trimmed(list, " ,\t\r\n");
  for (const std::string& word : given) {
    if (std::ranges::count(kNfsVersions, word) == 0)
      return std::unexpected("found " + shown(word) + "; allowed: any of 3, 4.0, 4.1 and 4.2");
  }
  std::vector<std::string> versions;
  for (const std::string_view version : kNfsVersions) {
    if (given.empty() || std::ranges::count(given, version) > 0) versions.emplace_back(version);
  }
  return versions;
}

// rpc.nfsd turns all of version 4 off when no minor version is left, so the wanted ones come first.
std::vector<std::string> nfsd_command(const std::string& list) {
  std::vector<std::string> words{"rpc.nfsd"};
  const auto wanted = parse_nfs_versions(list);
  if (list.empty() || !wanted) return words;
  for (const std::string& version : *wanted) words.push_back("--nfs-version=" + version);
  for (const std::string_view version : kNfsVersions) {
    if (std::ranges::count(*wanted, version) == 0) words.push_back("--no-nfs-version=" + std::string(version));
  }
  return words;
}

}  // namespace hapair::files
