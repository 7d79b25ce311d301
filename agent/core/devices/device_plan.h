// What the fencing logic knows about one fence device, whatever its type.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair::agent {

enum class PowerState : std::uint8_t { unknown, on, off };
std::string_view text_of(PowerState state);

// What a device's "off" proves.
enum class StatusMeaning : std::uint8_t {
  power,        // the partner has no power
  machine,      // the virtual machine is not running on this hypervisor; it may be suspended, or on another
  access,       // a switch port is disabled: the partner may keep running
  message,      // fence_sbd: a poison pill is on the disk, and may not have been read yet
  reservation,  // this node holds the disks
  none,         // poison has no status; the partner answers itself
  unusable,     // the agent needs unfencing, or has no "off" or "status"
};

// A confirmed fence means that the partner's kernel has stopped.
bool ends_node(StatusMeaning status);
// The device could be wired to something else, so its readings are compared with the partner's heartbeats.
bool needs_trust(StatusMeaning status);
bool has_status(StatusMeaning status);

struct DevicePlan {
  std::string name;
  int level = 0;
  StatusMeaning status = StatusMeaning::unusable;
  bool answers_early = false;  // "off" returns before the power has dropped
  bool reboots = false;
  bool stays_off_if_found_off = false;  // overrides `reboots` if hapair did not switch it off
  Duration timeout{};
  Duration delay{};
  std::string unusable_because{};
  std::optional<Duration> measured_off{};  // the longest time from a power-off command to the reading "off"
  Duration slowest_query{};                // the slowest status query that was answered

  // How long a power-off that was sent may still take effect.
  [[nodiscard]] Duration off_allowance() const;
};

// The power-off time assumed for an unmeasured device: the default of fence-agents.
inline constexpr Duration kUnmeasuredOff = std::chrono::seconds(20);

// The devices' contribution to FenceTiming. Poison does not count, because it needs a working rail.
struct SplitTimes {
  Duration delay{};
  Duration acting{};
};
SplitTimes split_times(std::span<const DevicePlan> devices);

}  // namespace hapair::agent
