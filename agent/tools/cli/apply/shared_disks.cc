#include "agent/tools/cli/apply/shared_disks.h"

#include <fmt/core.h>
#include <algorithm>
#include <cstdint>
#include "agent/storage/disk_layers.h"

namespace hapair::cli {
namespace {

enum class Sharing : std::uint8_t { shown, different, unknown };

Sharing sharing_of(const SeenDisk& one, const SeenDisk& other) {
  if (agent::are_other_disks(one.identity, other.identity)) return Sharing::different;
  const bool same_identity = !one.identity.empty() && one.identity == other.identity;
  if (!same_identity && one.sectors != other.sectors) return Sharing::different;
  // A partner before 0.6.0 sends only the identity.
  if (one.hardware.empty() || other.hardware.empty()) return same_identity ? Sharing::shown : Sharing::unknown;
  // One node may lack a redundant member, which the readiness check reports.
  const auto [fewer, more] = std::minmax(
      one.hardware, other.hardware, [](const auto& first, const auto& second) { return first.size() < second.size(); });
  if (fewer.contains("")) return Sharing::unknown;
  if (std::ranges::includes(more, fewer)) return Sharing::shown;
  return more.contains("") ? Sharing::unknown : Sharing::different;
}

}  // namespace

std::vector<std::string> compare_shared_disks(const std::array<std::string, 2>& nodes,
                                              const std::array<NodePlan, 2>& plans) {
  std::vector<std::string> problems;
  for (const auto& [name, own] : plans[0].shared_disks) {
    const auto other = plans[1].shared_disks.find(name);
    if (other == plans[1].shared_disks.end() || (!own.is_new && !other->second.is_new)) continue;
    const Sharing sharing = sharing_of(own, other->second);
    if (sharing == Sharing::different)
      problems.push_back(
          fmt::format("{} is another disk on {} than on {}, and is not replicated, so clients would find other data "
                      "after a move; use a shared disk under its name in /dev/disk/by-id",
                      name, nodes[0], nodes[1]));
    if (sharing == Sharing::unknown)
      problems.push_back(
          fmt::format("{} has no WWN or serial number that both nodes see, so it may be two local disks; give the "
                      "shared disk one in its array or hypervisor, or replicate local disks with drbd=",
                      name));
  }
  return problems;
}

}  // namespace hapair::cli
