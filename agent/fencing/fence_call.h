// How a fence device's program is called, and how its answer is read.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/config/pool_config.h"
#include "agent/os/process.h"

namespace hapair::agent {

enum class PowerState : std::uint8_t { unknown, on, off };
std::string_view text_of(PowerState state);

// `action` is "status", "off" or "on"; for a fence agent also "metadata". No password is on the command line.
ProcessSpec fence_call(const FenceDeviceConfig& device, std::string_view action);
// Prints the headers of the disks of a fence_sbd device.
ProcessSpec sbd_dump_call(const FenceDeviceConfig& device);

PowerState power_state_of(const FenceDeviceConfig& device, const ProcessResult& status);
// Replaces option values that may be secret in the program's output.
ProcessResult redacted(const FenceDeviceConfig& device, ProcessResult result);
// How the call ended and what it printed, on one line, without secrets.
std::string failure_of(const FenceDeviceConfig& device, const ProcessResult& result);

}  // namespace hapair::agent
