// Finds the program of an OCF resource.
#pragma once

#include <string>

#include "agent/config/pool_config.h"

namespace hapair::agent {

// Below `ocf_root`. An agent of the provider `hapair` that is not there is taken from the running program's prefix.
std::string ocf_program(const std::string& ocf_root, const ResourceConfig& resource);

}  // namespace hapair::agent
