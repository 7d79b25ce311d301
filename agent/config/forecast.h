// Predicts the result of each failure with this configuration.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/failure_kind.h"

namespace hapair::agent {

// What an outcome promises beyond service. The simulator checks it.
enum class Assurance : std::uint8_t { none, no_fence, no_move, undisturbed, stays_off };

struct FailureOutcome {
  std::string outcome;
  bool by_itself = true;  // false: an operator must act
  Assurance assures = Assurance::none;
};

struct Forecast : FailureOutcome {
  FailureKind kind{};
  std::string failure;  // "beta is down or hung"
};
std::vector<Forecast> forecast(const AgentConfig& given);

}  // namespace hapair::agent
