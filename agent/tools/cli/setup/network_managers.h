// Checks whether the system's network configuration accepts an interface that the initramfs has already set up.
#pragma once

#include <filesystem>
#include <string>
#include "agent/config/agent_config.h"
#include "agent/types/setup/check_findings.h"

namespace hapair::cli {

// The change that NetworkManager needs; empty if none. systemd-networkd needs none, and ifupdown has a hook. `root` is
// "/", except in tests.
std::string change_for_early_boot(const std::filesystem::path& root, const std::string& interface);

CheckFindings check_network_managers(const agent::AgentConfig& config);

}  // namespace hapair::cli
