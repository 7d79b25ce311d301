// The modules and settings that the configured storage stacks need, and that this node does not have yet.
#pragma once

#include <string>
#include <vector>

#include <expected>
#include "agent/config/agent_config.h"

namespace hapair::cli {

// A step either runs a command or writes a file.
struct PreparationStep {
  std::string what;
  std::vector<std::string> command{};  // its program is a name in PATH
  std::string file{};
  std::string content{};
  std::string remedy{};  // shown if the step fails
  bool urgent = false;   // without it, the pool cannot start, or could be used by both nodes
};

// Returns the steps that are still needed. Changes nothing.
std::vector<PreparationStep> pending_preparation(const agent::AgentConfig& config);

// The error includes the step and its remedy.
std::expected<void, std::string> carry_out(const PreparationStep& step);

}  // namespace hapair::cli
