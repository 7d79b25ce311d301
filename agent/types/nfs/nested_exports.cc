#include "agent/types/nfs/nested_exports.h"

#include <algorithm>
#include "agent/types/nfs/nfs_options.h"

namespace hapair::files {
namespace {

// The last entry stands for the hosts that are not listed.
std::vector<ListEntry> list_of(const NfsExport& entry) {
  using Kind = ClientHost::Kind;
  std::vector<ListEntry> list;
  list.reserve(entry.clients.size() + 1);
  for (const NfsClient& client : entry.clients) {
    const ClientHost& host = client.host;
    list.push_back({overlap_key(host),
                    ListEntry::kRead | (client.may_write() ? ListEntry::kWrite : 0U) |
                        (client.may_be_root() ? ListEntry::kRoot : 0U) | (client.keeps_ids() ? ListEntry::kOwnIds : 0U),
                    !host.is_numeric() && host.kind != Kind::anyone,
                    host.kind == Kind::address || host.kind == Kind::name});
  }
  list.emplace_back();
  return list;
}

std::size_t first_covering(const std::vector<ListEntry>& list, const ListEntry& entry) {
  const auto found = std::ranges::find_if(list, [&entry](const ListEntry& each) { return each.covers(entry); });
  return static_cast<std::size_t>(found - list.begin());
}

// Two entries decide for the same host only if no earlier entry of one list covers the entry of the other.
// Across a mount point, only crossmnt lets a client in, and the folder's own entry for it takes precedence.
void add_bypasses(const NfsExport& above, const std::vector<ListEntry>& outer, const std::vector<ListEntry>& inner,
                  bool is_separate, std::vector<Bypass>& bypasses) {
  std::vector<std::size_t> last_outer(inner.size());  // that can decide for a host of each inner entry
  std::ranges::transform(inner, last_outer.begin(),
                         [&outer](const ListEntry& each) { return first_covering(outer, each); });
  for (std::size_t o = 0; o < above.clients.size() && bypasses.size() < NestedExports::kMostBypasses; ++o) {
    if (is_separate && last_of(above.clients[o].options, "crossmnt", "nocrossmnt") != "crossmnt") continue;
    const unsigned rights = is_separate ? ListEntry::kRead : outer[o].rights;
    for (std::size_t i = first_covering(inner, outer[o]) + 1; i-- > 0;) {
      if (o > last_outer[i] || (rights & ~inner[i].rights) == 0 || !outer[o].may_overlap(inner[i])) continue;
      bypasses.push_back({&above, &above.clients[o]});
      break;
    }
  }
}

}  // namespace

NestedExports::NestedExports(const std::vector<NfsExport>& exports, const std::vector<std::string>& mount_points)
    : mount_points_(mount_points.begin(), mount_points.end()) {
  for (const NfsExport& entry : exports) {
    exports_.try_emplace(entry.path, &entry, list_of(entry));
    if (entry.must_be_mount_point()) mount_points_.insert(entry.path);
  }
}

std::vector<Bypass> NestedExports::bypasses_of(const NfsExport& folder) const {
  std::vector<Bypass> bypasses;
  bool is_separate = false;
  for (std::string path = folder.path; path.contains('/');) {
    is_separate = is_separate || mount_points_.contains(path);
    path.erase(path.rfind('/'));
    if (const auto above = exports_.find(path); above != exports_.end())
      add_bypasses(*above->second.first, above->second.second, exports_.at(folder.path).second, is_separate, bypasses);
  }
  return bypasses;
}

}  // namespace hapair::files
