// What a fence device's answers mean, and whether its options fit its agent. Derived from the agent's metadata. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/pool_config.h"

namespace hapair::agent {

enum class StatusMeaning : std::uint8_t {
  power,        // the partner's power
  access,       // a switch port: the partner may keep running
  message,      // fence_sbd: a poison pill is on the disk, and may not have been read yet
  reservation,  // type scsi: this node holds the disks
  none,         // type poison has no status
  unusable,     // the agent needs unfencing, or has no "off" or "status"
};

struct FenceFinding {
  bool error = false;  // hapair check fails; the daemon still starts
  std::string key;     // below the device, such as "options.pasword"
  std::string text;
};

struct FenceContract {
  StatusMeaning status = StatusMeaning::power;
  std::vector<FenceFinding> findings{};
  std::vector<std::string> helpers{};  // programs that the device cannot work without
};

// Without usable metadata, the contract follows from the device's type and the agent's file name.
FenceContract contract_of(const FenceDeviceConfig& device, std::string_view metadata);

// The longest msgwait in the output of `sbd dump`.
std::optional<Duration> msgwait_in(std::string_view dump);
// Raises the timeouts of a fence_sbd device above msgwait. Returns a warning if timeout_ms was too short.
std::optional<FenceFinding> fit_to_msgwait(FenceDeviceConfig& device, Duration msgwait);

}  // namespace hapair::agent
