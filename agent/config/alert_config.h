// "alerts": programs with the interface of Pacemaker's alert agents (agent/health/alerts/alert_agents.h).
#pragma once

#include <string>
#include <vector>

#include "agent/config/policy_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

// Problems are added to `root`.
std::vector<AlertAgentConfig> read_alerts(ccm::ConfigObject& root);

}  // namespace hapair::agent
