// The checks that the NFS and SMB servers share.
#pragma once

#include "agent/types/files/client_host.h"
#include "agent/types/files/settings.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {

void check_file_server(const ResourceConfig& server, const std::vector<files::SettingProblem>& problems,
                       const std::vector<files::ClientHost>& clients, Review& review);

}  // namespace hapair::cli
