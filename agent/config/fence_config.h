// The "fencing" section of the configuration.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/config/agent_config.h"
#include "agent/config/fence_type.h"
#include "ccm/config/document.h"

namespace hapair::agent {

FencingConfig read_fencing(ccm::ConfigObject& root, const ccm::PairConfig& pair, const AgentPlaces& places);

std::optional<std::string> fence_option(const FenceDeviceConfig& device, std::string_view name);
// The error for a name that no device has.
std::string no_such_device(const FencingConfig& fencing, const std::string& name);

// The fence timing for a split, from the configuration alone, without measured device times.
SplitTimes split_times(const FencingConfig& fencing);

}  // namespace hapair::agent
