// The requests that the fencing logic makes of its caller, and their results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "agent/core/devices/device_plan.h"
#include "agent/core/model/model.h"
#include "ccm/wire/poison.h"

namespace hapair::agent {

enum class DeviceAction : std::uint8_t { status, off, on };
std::string_view text_of(DeviceAction action);

struct CallResult {
  bool started = true;
  std::optional<int> exit_code{};          // empty unless the program exited normally
  PowerState state = PowerState::unknown;  // of a status call
  std::string objection{};                 // the error message; empty if the call exited with 0
  std::string failure{};                   // how it ended and what it printed
};

struct PoisonUpdate {
  ccm::PoisonProgress progress = ccm::PoisonProgress::none;
  ccm::PoisonReason reason = ccm::PoisonReason::none;  // for `cannot`: the partner's reason
  int error = 0;                                       // for `cannot`: the partner's errno
  bool own_ccm_lost = false;                           // ccmd stopped, so no update will follow
  bool not_sent = false;                               // the local ccmd is not running
};

// Progress of one device, for the event log.
struct FenceStep {
  enum class Kind : std::uint8_t {
    waiting,   // waits for the device's configured delay
    deferred,  // waits `took` for this node's next turn
    acting,    // the power-off or the poison order is next
    taken,     // the partner's ccmd has the poison order
    resets,    // the pools did not stop, so the partner resets itself
    checking,  // verifies the status after a power-off
    answered,  // `result` and `reason` are set
    on_again,  // switched on again after the round
    left_off,  // switching on failed: `reason` is set
  };
  Kind kind = Kind::acting;
  std::string device;
  bool poison = false;
  FenceResult result = FenceResult::unknown;
  std::string reason{};
  Duration took{};
};
// "power: result unknown after 20003 ms: ..."
std::string sentence_of(const FenceStep& step);

// Runs a device action, one at a time. The caller also passes a status result to the device's DeviceState.
struct RunCall {
  std::size_t device = 0;
  DeviceAction action = DeviceAction::status;
  Duration timeout{};
};
struct EndCall {};  // aborts the running call; no result is expected
struct EndQuery {   // aborts the periodic query of a device that a round has reserved
  std::size_t device = 0;
};
struct DevicesReleased {};
// A destructive step is next. The caller makes the event log durable, takes in the latest heartbeats, and then calls
// proceed(). It may cancel the round first.
struct AboutToSwitch {};
struct GivePoison {};
struct WithdrawPoison {};

using FenceOutput = std::variant<RunCall, EndCall, EndQuery, DevicesReleased, AboutToSwitch, GivePoison, WithdrawPoison,
                                 FenceStep, FenceReport>;
using FenceOutputs = std::deque<FenceOutput>;

}  // namespace hapair::agent
