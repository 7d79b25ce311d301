// What a fence device's answers mean, and whether its options fit its agent. Derived from the agent's metadata. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/policy_config.h"
#include "agent/core/devices/device_plan.h"

namespace hapair::agent {

struct FenceFinding {
  bool error = false;  // hapair check fails; the daemon still starts
  std::string key;     // the key within the device's configuration, such as "options.pasword"
  std::string text;
};

struct FenceContract {
  StatusMeaning status = StatusMeaning::unusable;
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
