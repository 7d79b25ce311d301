// Reads the configured pools. Problems are added to `root`.
#pragma once

#include <vector>

#include "agent/config/agent_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

std::vector<PoolConfig> read_pools(ccm::ConfigObject& root, const ccm::PairConfig& pair, const AgentPlaces& places);

// A cycle in `after`, such as "a after b after a"; empty if there is none.
std::string circle_in(const std::vector<ResourceConfig>& resources);

}  // namespace hapair::agent
