// Decides when a DRBD resource is attached, connected or disconnected. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include "agent/types/drbd/drbd_state.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class LinkUpkeep {
 public:
  enum class Action : std::uint8_t { none, attach, connect, disconnect };
  struct Facts {
    CopyState partner = CopyState::none;
    bool handler_runs = false;
    bool split_brain = false;
  };

  // Call only when the action can be started.
  Action next(Instant now, const DrbdState& state, const Facts& facts);

 private:
  static constexpr Duration kFirstPause = std::chrono::seconds(1);

  bool attach_due(Instant now, const DrbdState& state);

  Instant connect_from_;
  Instant rejoin_from_;  // without a disk
  Duration pause_ = kFirstPause;
  std::optional<Instant> stuck_since_;
  std::optional<Instant> attach_from_;
  bool had_disk_ = false;
};

}  // namespace hapair::agent
