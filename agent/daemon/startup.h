// Chooses the configuration that hapaird starts with.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "ccm/config/accepted_config.h"

namespace hapair::agent {

inline constexpr const char* kDefaultConfigFile = "/etc/hapair/hapair.json";

// Also checks the key and the boot ID. The error lists the problems.
std::expected<AgentConfig, std::vector<std::string>> load_usable_config(const std::string& file);

// The fallback for a refused file: the previous hapaird's configuration. It exists only if that hapaird crashed, or
// left its pools running on purpose.
std::optional<AgentConfig> load_previous_config(const std::string& file);

// Tells the partner through ccmd that hapaird refused its file and stays down, so that this node is not fenced.
void announce_refusal(const std::string& file);

struct StartNotes {
  std::vector<std::string> problems{};  // why the file was refused, if the previous configuration is used
  bool previous_pools = false;          // see with_previous_pools()
};

// The previous hapaird may have left resources running that the file no longer describes. If so, returns the file's
// settings with the previous pools, and a reload then applies the change. Otherwise returns nothing.
std::optional<AgentConfig> with_previous_pools(const AgentConfig& config);
// A marker file that exists while a reload changes the pools.
ccm::AcceptedConfig reload_marker(const AgentConfig& config);

}  // namespace hapair::agent
