// The agents that do not work in a pool.
#pragma once

#include <string>
#include "agent/types/pool_config.h"

namespace hapair::cli {

// What to do instead of using an agent that needs Pacemaker. Empty for all others.
std::string_view pacemaker_agent_remedy(const agent::ResourceConfig& resource);

}  // namespace hapair::cli
