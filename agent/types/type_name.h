// Reads a resource's `type`, and finds the program of an OCF resource.
#pragma once

#include <string>
#include "agent/types/pool_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

// Splits the type and checks that its agent exists.
void read_type(ccm::ConfigObject& object, const std::string& ocf_root, ResourceConfig& into);
// Looks below `ocf_root`. For the provider `hapair`, falls back to the running program's installation prefix.
std::string ocf_program(const std::string& ocf_root, const ResourceConfig& resource);
// Why `program` cannot be run; empty if it can.
std::string why_not_runnable(const std::string& program);

}  // namespace hapair::agent
