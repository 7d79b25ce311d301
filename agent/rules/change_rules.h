// The rules for going from one configuration to the next. `hapair apply` and a reload both keep them.
#pragma once

#include <string>
#include <vector>
#include "agent/config/agent_config.h"

namespace hapair::agent {

struct ChangeFindings {
  std::vector<std::string> problems;
  std::vector<std::string> notes;  // on who gains access; a long list is cut short
};

ChangeFindings check_change(const AgentConfig& active, const AgentConfig& next);

}  // namespace hapair::agent
