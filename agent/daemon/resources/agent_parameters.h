// Compares a resource's parameters with its OCF agent's metadata.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/config/policy_config.h"

namespace hapair::agent {

struct AgentParameters {
  std::vector<std::string> known;
  std::vector<std::string> required;
  bool promotable = false;
};
// Empty if the text is not an agent's metadata.
std::optional<AgentParameters> parse_parameters(const std::string& metadata);

struct ParameterProblem {
  std::string key;  // the key within the resource's configuration: "parameters.optons"
  std::string text;
};
std::vector<ParameterProblem> parameter_problems(const ResourceConfig& resource, const AgentParameters& agent);

}  // namespace hapair::agent
