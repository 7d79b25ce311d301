// The parameters that a reload changes without stopping the resource. Its start action applies them while it runs.
#pragma once

#include "agent/config/pool_config.h"

namespace hapair::agent {

ResourceConfig without_live_parameters(ResourceConfig resource);

}  // namespace hapair::agent
