// Debian's nvmet agents report success as soon as their folder exists, even if the kernel refused the device or the
// address. These checks ask the kernel.
#pragma once

#include <optional>

#include "agent/base/os/process.h"
#include "agent/config/pool_config.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

// Empty unless the resource is an nvmet namespace or port. The check is a separate process, because configfs can block.
std::optional<ProcessSpec> nvmet_check_call(const ResourceConfig& resource,
                                            const std::string& configfs = "/sys/kernel/config/nvmet");
// Combines the successful action `done` with the result of the check that followed it.
ActionResult after_nvmet_check(const ResourceConfig& resource, ActionResult done, const ProcessResult& check);

}  // namespace hapair::agent
