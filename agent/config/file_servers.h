// What the parameters of an NFS or SMB server resource say.
#pragma once

#include <string>
#include <vector>
#include "agent/config/pool_config.h"
#include "agent/types/files/client_host.h"
#include "agent/types/files/settings.h"

namespace hapair::agent {

// `resource` must outlive the result.
files::Settings settings_of(const ResourceConfig& resource);
// The following are empty for other resources.
std::vector<files::SettingProblem> setting_problems(const ResourceConfig& resource);
std::vector<files::ClientHost> clients_of(const ResourceConfig& resource);
// A line for each export or share.
std::vector<std::string> exports_of(const ResourceConfig& resource);

}  // namespace hapair::agent
