// Checks of the fence devices for `hapair check` and `hapair fence test`.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"
#include "proto/control.pb.h"

namespace hapair::cli {

// Compares each device with its agent's metadata, and adds the failures that a daemon running with this file has seen.
// Contacts no device.
CheckFindings check_fence_devices(const agent::AgentConfig& config);

// Queries the device's power state once, without hapaird.
control::v1::FenceDeviceStatus query_fence_device(const agent::FenceDeviceConfig& device);

}  // namespace hapair::cli
