// The state of every node in the group, from their reports and the membership. Pure. For display only: see
// fleet_message.h.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/proof/corosync/fleet_message.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// A process in the group, as Corosync names it.
struct FleetMember {
  std::uint32_t node_id = 0;
  std::uint32_t pid = 0;
  auto operator<=>(const FleetMember&) const = default;
};

struct FleetRow {
  FleetMember from;
  FleetReport report;
  Instant as_of;                      // when the report was made
  std::optional<Instant> lost_since;  // when that member or this node left the group
  bool conflict = false;              // another member has the same pair and node name
  bool operator==(const FleetRow&) const = default;
};

// How long a lost node stays in the table.
inline constexpr Duration kFleetForget = std::chrono::hours(24);
// A member whose report is older than this is flagged, because its hapaird has stalled.
inline constexpr Duration kFleetStale = std::chrono::seconds(15);
inline constexpr std::size_t kMaxFleetRows = 512;

class FleetTable {
 public:
  // The current members. Empty if this node is not in the group.
  void members(Instant now, std::span<const FleetMember> members);
  void message(Instant now, FleetMember from, std::span<const std::byte> bytes);
  // Removes rows that have been lost for kFleetForget.
  void tick(Instant now);

  [[nodiscard]] std::size_t member_count() const { return members_.size(); }
  // Sorted by pair, then by node.
  [[nodiscard]] const std::vector<FleetRow>& rows() const { return rows_; }
  // Counts of rejected messages, indexed by FleetRefusal.
  [[nodiscard]] const std::array<std::uint64_t, kFleetRefusals>& refused() const { return refused_; }

 private:
  [[nodiscard]] bool is_member(FleetMember who) const;
  void settle();

  std::vector<FleetMember> members_;  // sorted
  std::vector<FleetRow> rows_;
  std::array<std::uint64_t, kFleetRefusals> refused_{};
};

// One sentence for each problem, in the order of the rows.
std::vector<std::string> fleet_attention(const std::vector<FleetRow>& rows, Instant now);

}  // namespace hapair::agent
