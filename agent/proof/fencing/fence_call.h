// Calls a fence device's program through its driver, and reads the result without leaking secrets.
#pragma once

#include <string>
#include <string_view>

#include "agent/base/os/process.h"
#include "agent/config/fence_type.h"
#include "agent/core/devices/fence_steps.h"

namespace hapair::agent {

inline ProcessSpec fence_call(const FenceDeviceConfig& device, std::string_view action) {
  return type_of(device).call(device, action);
}
// Prints the headers of the disks of a fence_sbd device.
ProcessSpec sbd_dump_call(const FenceDeviceConfig& device);

PowerState power_state_of(const FenceDeviceConfig& device, const ProcessResult& status);
// Replaces option values that may be secret in the program's output.
ProcessResult redacted(const FenceDeviceConfig& device, ProcessResult result);
// How the call ended and what it printed, on one line, without secrets.
std::string failure_of(const FenceDeviceConfig& device, const ProcessResult& result);
// For a BMC, says that it does not answer, and what to check. `failure` is that of a status query.
std::string with_usual_causes(const FenceDeviceConfig& device, const std::string& failure);
CallResult result_of(const FenceDeviceConfig& device, DeviceAction action, const ProcessResult& result);

}  // namespace hapair::agent
