// Checks whether the two nodes' files match.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

// Each message names the position in both files.
struct PairComparison {
  std::vector<std::string> problems;  // the nodes would not connect, or would disagree about the pools
  std::vector<std::string> remarks;   // allowed, but worth knowing
};
// The key files are not compared.
PairComparison compare(const AgentConfig& one, const AgentConfig& other);

}  // namespace hapair::agent
