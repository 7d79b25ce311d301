#include "agent/tools/cli/apply/shared_disks.h"

#include <fmt/core.h>
#include "agent/storage/disk_layers.h"

namespace hapair::cli {

CheckFindings compare_shared_disks(const std::array<std::string, 2>& nodes, const std::array<NodePlan, 2>& plans) {
  CheckFindings found;
  for (const auto& [path, own] : plans[0].shared_disks) {
    const auto other = plans[1].shared_disks.find(path);
    if (other == plans[1].shared_disks.end() || (!own.is_new && !other->second.is_new)) continue;
    const SeenDisk& theirs = other->second;
    if (!own.identity.empty() && own.identity == theirs.identity) continue;
    if (agent::are_other_disks(own.identity, theirs.identity) || own.sectors != theirs.sectors) {
      found.problems.push_back(
          fmt::format("{} is another disk on {} than on {}, and is not replicated, so clients would find other data "
                      "after a move; use a shared disk under its name in /dev/disk/by-id",
                      path, nodes[0], nodes[1]));
    } else {
      found.warnings.push_back(path + " has no identity that both nodes see; make sure that it is one shared disk");
    }
  }
  return found;
}

}  // namespace hapair::cli
