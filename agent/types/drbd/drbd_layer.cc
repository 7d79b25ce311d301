// DRBD as a storage layer. Its names are resources, or the local disks of those that hapair configures.
#include "agent/base/os/text.h"
#include "agent/storage/layer.h"

namespace hapair::agent {
namespace {

std::vector<std::string> lower_disk_command(const std::string& resource) { return {"drbdadm", "sh-ll-dev", resource}; }

void take_lower_disk(const std::string& resource, const std::string& output, ToolReports& reports) {
  reports.members.erase("drbd/" + resource);
  for (const auto& row : rows_in(output, '|')) {
    if (row[0].starts_with('/'))
      reports.members["drbd/" + resource].merge(Resolver().locations_of({Usage::Kind::device, row[0]}));
  }
}

class DrbdLayer final : public StorageLayer {
 public:
  using StorageLayer::StorageLayer;

  Members members(const MemberSearch& search) const override {
    const auto answer = search.name.starts_with('/') ? search.name : search.ask(lower_disk_command(search.name));
    if (!answer) return {.gap = answer.error()};
    const std::string path(trimmed(*answer));
    Members found;
    found.add(path);
    if (found.devices.empty()) found.gap = path + " is not a disk";
    return found;
  }

  // Each node has a disk of its own, and DRBD compares their UUIDs.
  std::optional<StorageIdentity> identify(const MemberSearch&) const override { return std::nullopt; }

  // Each node keeps its own disk attached.
  std::optional<std::string> holder(const std::string&, Resolver&) const override { return std::nullopt; }

  std::vector<ToolQuery> queries(const std::set<std::string>& names) const override {
    std::vector<ToolQuery> queries;
    queries.reserve(names.size());
    for (const std::string& name : names)
      queries.push_back({lower_disk_command(name), std::bind_front(take_lower_disk, name)});
    return queries;
  }
};

}  // namespace

const StorageLayer& drbd_layer() {
  static const DrbdLayer kLayer({.prefix = "drbd", .title = "the DRBD resource", .usage = Usage::Kind::replica});
  return kLayer;
}

}  // namespace hapair::agent
