// Predicts the result of each failure with this configuration.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/failure_kind.h"

namespace hapair::agent {

struct Forecast {
  FailureKind kind;
  std::string failure;  // "beta is down or hung"
  std::string outcome;
  bool by_itself = true;  // false: an operator must act
};
std::vector<Forecast> forecast(const AgentConfig& given);

}  // namespace hapair::agent
