// Options of fence devices that a start of hapaird accepts, but with which the device could not work.
#pragma once

#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::agent {

// `expected` are password files that are about to be installed.
void check_fence_options(const AgentConfig& config, const std::vector<std::string>& expected,
                         cli::CheckFindings& found);
std::vector<std::string> missing_password_files(const AgentConfig& config);
// Why fence_redfish could switch another server; empty for other agents.
std::string system_choice_problem(const std::string& program, const ParameterList& options);

}  // namespace hapair::agent
