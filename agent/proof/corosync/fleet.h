// Publishes this node's state in a Corosync process group, and collects that of the other nodes. All calls to Corosync
// run on one thread, because they can block for ever. The event loop exchanges the report and the table with that
// thread under a lock that is never held during such a call.
//
// The table is only displayed; no decision uses it (fleet_message.h).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "agent/proof/corosync/fleet_message.h"
#include "agent/proof/corosync/fleet_table.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// How often an unchanged report is repeated.
inline constexpr Duration kFleetPublishEvery = std::chrono::seconds(2);
// Corosync counts as unresponsive if a call or this node's own message takes this long. With Corosync's default
// timings, forming a ring stops delivery for about seven seconds.
inline constexpr Duration kCorosyncTimeout = std::chrono::seconds(15);

struct FleetView {
  bool connected = false;
  Instant since;             // when `connected` last changed
  std::string problem;       // why it is not connected
  std::string keys_problem;  // why the monitoring keys (monitor_keys.h) are not written; empty if they are
  std::size_t members = 0;   // processes in the group
  std::vector<FleetRow> rows;
  std::array<std::uint64_t, kFleetRefusals> refused{};
};

class Fleet {
 public:
  // False if the build lacks libcpg or libcmap, in which case a Fleet never connects.
  static bool is_built();

  explicit Fleet(const std::string& group);
  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;
  ~Fleet();  // leaves the group without waiting for a hung Corosync

  void publish(FleetReport report, Instant now);
  [[nodiscard]] FleetView view(Instant now) const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;  // the thread may outlive this object in a blocked call
};

}  // namespace hapair::agent
