// Checks that this node has the link addresses of its configuration.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "agent/config/exposure.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

// This node's addresses on its rails and networks, normalized and without duplicates.
std::vector<std::string> link_addresses(const agent::AgentConfig& config);
// `present` is the result of own_addresses().
std::vector<std::string> missing_link_addresses(const agent::AgentConfig& config,
                                                const std::map<std::string, std::string>& present);
// The message for a machine that has the partner's link addresses and none of its own; otherwise empty.
std::string describes_partner(const agent::AgentConfig& config);

}  // namespace hapair::cli
