// Debian's nvmet agents report success as soon as their folder exists, even if the kernel refused the device or the
// address. These checks ask the kernel.
#pragma once

#include <string>

#include "agent/types/pool_config.h"
#include "agent/types/resource_type.h"

namespace hapair::agent {

// Empty unless the resource is an nvmet namespace or port. The check is a separate process, because configfs can block.
ResourceType::KernelCheck nvmet_check(const ResourceConfig& resource,
                                      const std::string& configfs = "/sys/kernel/config/nvmet");

}  // namespace hapair::agent
