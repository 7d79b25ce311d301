// Finds the clients that get around a folder's own list. nfsd applies the options of the export that a client has
// mounted to everything below it on the same file system. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "agent/types/nfs/nfs_exports.h"

namespace hapair::files {

struct Bypass {
  const NfsExport* above;
  const NfsClient* client;  // of that export
};

// A client of an export, in the form that is quick to compare.
struct ListEntry {
  static constexpr unsigned kRead = 1U;
  static constexpr unsigned kWrite = 2U;
  static constexpr unsigned kRoot = 4U;
  static constexpr unsigned kOwnIds = 8U;

  std::string key;  // see overlap_key()
  unsigned rights = 0;
  bool is_by_name = false;
  bool is_one_host = false;

  [[nodiscard]] bool covers(const ListEntry& other) const { return other.key.starts_with(key); }
  [[nodiscard]] bool may_overlap(const ListEntry& other) const {
    return covers(other) || other.covers(*this) ||
           ((is_by_name || other.is_by_name) && !(is_one_host && other.is_one_host));
  }
};

class NestedExports {
 public:
  static constexpr std::size_t kMostBypasses = 10;  // of one folder

  // `exports` outlives this. A folder with the option mountpoint counts as one of the `mount_points`.
  NestedExports(const std::vector<NfsExport>& exports, const std::vector<std::string>& mount_points);

  // The entries of the exports above `folder` that may give a host more than its own list does. Names are not looked
  // up, so a name may lie in any network.
  [[nodiscard]] std::vector<Bypass> bypasses_of(const NfsExport& folder) const;

 private:
  std::map<std::string, std::pair<const NfsExport*, std::vector<ListEntry>>> exports_;  // by path
  std::set<std::string> mount_points_;
};

}  // namespace hapair::files
