// How a job fits into its pool.
#pragma once

#include <string_view>

#include "agent/types/pool_config.h"

namespace hapair::agent {

inline constexpr std::string_view kJobType = "ocf:hapair:systemd-timer";

// Whether a job may use it, and so must start after it: anything but a job, a server or an address.
bool precedes_jobs(const ResourceConfig& resource);

}  // namespace hapair::agent
