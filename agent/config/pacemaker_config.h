// "pacemaker": the commands and names that this node uses with arbiter pacemaker.
#pragma once

#include "agent/config/agent_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

// Problems are added to `root`.
PacemakerConfig read_pacemaker(ccm::ConfigObject& root);
// Call after the pair and its pools have been read.
void check_pacemaker(ccm::ConfigObject& root, const AgentConfig& config);

// Pacemaker's name for `node`, which is this node or its partner.
std::string name_in_cluster(const AgentConfig& config, const NodeName& node);

}  // namespace hapair::agent
