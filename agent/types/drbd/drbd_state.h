// The state of one DRBD 8.4 device, as the kernel shows it in /proc/drbd.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "agent/core/model/copy_state.h"

namespace hapair::agent {

struct DrbdState {
  std::string other_version{};  // of a module that is not DRBD 8.4
  bool exists = false;
  std::string link = "StandAlone";
  bool linked = false;
  bool primary = false;
  bool peer_primary = false;
  std::string disk = "Diskless";
  std::string peer_disk = "DUnknown";
  bool suspended = false;
  std::optional<double> resync_percent{};

  [[nodiscard]] bool standalone() const { return link == "StandAlone"; }
  [[nodiscard]] bool diskless() const { return disk == "Diskless"; }
  [[nodiscard]] bool has_data() const { return disk == "UpToDate" || disk == "Consistent" || disk == "Outdated"; }
};

DrbdState parse_drbd_state(std::string_view text, int minor);
// Empty if the module is not loaded.
std::string read_proc_drbd();
// Of the device; 0 without a disk.
std::uint64_t drbd_size_bytes(int minor);

// Empty for DRBD 8.4.
std::string version_problem(const DrbdState& state);

CopyState copy_state_of(const DrbdState& state);

// DRBD makes any consistent copy UpToDate once it is connected, even to a partner that has no data to compare. A node
// without data therefore connects only to a copy that is current already.
inline bool may_connect(const DrbdState& state, CopyState partner) { return state.has_data() || is_current(partner); }

}  // namespace hapair::agent
