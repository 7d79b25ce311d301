// How hypervisors and Windows use an SMB pool.
#pragma once

#include "agent/types/pool_config.h"
#include "agent/types/setup/client_guide.h"

namespace hapair::cli {

ClientGuide smb_guide(const agent::ResourceConfig& server, const ClientRequest& request);

}  // namespace hapair::cli
