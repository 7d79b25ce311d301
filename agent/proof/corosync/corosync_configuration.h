// Reads the local Corosync's quorum configuration from cmap (cmap_keys(8)). The call may block: see corosync_group.h.
#pragma once

#include <expected>
#include <string>

#include "agent/proof/corosync/quorum_standing.h"

namespace hapair::agent {

std::expected<QuorumConfiguration, std::string> read_quorum_configuration();

}  // namespace hapair::agent
