// Finds files in which an ordinary account could read the pair's passwords.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

struct Exposure {
  std::string text;
  std::string remedy;
};

std::vector<std::string> password_files(const AgentConfig& config);
bool text_has_passwords(const std::string& configuration);
// Reads the modes of this node's files.
std::vector<Exposure> exposures_of(const AgentConfig& config);

}  // namespace hapair::agent
