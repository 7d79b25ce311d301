// Decides whether the initramfs has the current settings of ccmd, and rebuilds it.
#pragma once

#include <expected>
#include <string>
#include "agent/config/agent_config.h"

namespace hapair::cli {

bool has_initramfs_hook();
// False without hapair's hooks. `key_file_changes` says that the key is about to be installed.
bool initramfs_is_stale(const agent::AgentConfig& config, bool key_file_changes);
std::expected<void, std::string> rebuild_initramfs(const agent::AgentConfig& config);

}  // namespace hapair::cli
