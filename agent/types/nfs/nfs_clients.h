// How hypervisors and Windows use an NFS pool.
#pragma once

#include "agent/types/pool_config.h"
#include "agent/types/setup/client_guide.h"

namespace hapair::cli {

ClientGuide nfs_guide(const agent::ResourceConfig& server, const ClientRequest& request);

}  // namespace hapair::cli
