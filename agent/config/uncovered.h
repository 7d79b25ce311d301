// The failures that would need an operator with this configuration, and the remedy for each.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/failure_kind.h"

namespace hapair::agent {

struct Uncovered {
  FailureKind kind;
  std::string failure;
  std::string remedy;
};
std::vector<Uncovered> uncovered_failures(const AgentConfig& config);

}  // namespace hapair::agent
