// The files of this node that a configuration names. Pure.
#pragma once

#include <set>
#include <string>
#include "agent/config/agent_config.h"

namespace hapair::agent {

// The file or program in an option of a fence device; empty if the option names none.
std::string file_in_option(const std::string& name, const std::string& value);
// The programs in a fence device's options.
std::vector<std::string> scripts_of(const FenceDeviceConfig& device);
// The programs that root runs for hapair, and the files that decide what those do. Without the key and what lies on a
// pool.
std::set<std::string> trusted_files(const AgentConfig& config);
// Those, and every other path in the configuration that could be a file outside the pools.
std::set<std::string> named_paths(const AgentConfig& config);

}  // namespace hapair::agent
