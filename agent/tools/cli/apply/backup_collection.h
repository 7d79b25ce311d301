// The step of `hapair backup` on this node.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/node_messages.h"

namespace hapair::cli {

// A path that is not `needed` may be any other text that begins with a slash.
void collect_file(const std::string& path, bool needed, CollectedFiles& files);
// Reads the key, every other file that the configuration names, and `more`. Only a missing key is an error.
std::expected<CollectedFiles, std::string> collect_files(const agent::AgentConfig& config,
                                                         const std::string& config_file,
                                                         const std::vector<std::string>& more);

}  // namespace hapair::cli
