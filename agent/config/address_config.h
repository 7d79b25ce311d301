// Checks the parameters of an `address` resource. They have the names that IPaddr2 uses.
#pragma once

#include "agent/config/pool_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

void check_address(ccm::ConfigObject& object, const ResourceConfig& resource);

}  // namespace hapair::agent
