// Finds the program of an OCF resource.
#pragma once

#include <string>

#include "agent/config/pool_config.h"

namespace hapair::agent {

// Looks below `ocf_root`. For the provider `hapair`, falls back to the running program's installation prefix.
std::string ocf_program(const std::string& ocf_root, const ResourceConfig& resource);

}  // namespace hapair::agent
