// Chooses the configuration that hapaird starts with.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"

namespace hapair::agent {

inline constexpr const char* kDefaultConfigFile = "/etc/hapair/hapair.json";

// Also checks the key and the boot ID. The error lists the problems.
std::expected<AgentConfig, std::vector<std::string>> load_usable_config(const std::string& file);

// For a refused file: what the previous hapaird ran with, if that one left its pools running unexpectedly or for a
// restart.
std::optional<AgentConfig> load_previous_config(const std::string& file);

// Tells the partner through ccmd that hapaird refused its file and stays down, so that this node is not fenced.
void announce_refusal(const std::string& file);

}  // namespace hapair::agent
