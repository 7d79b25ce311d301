// ipmitool 1.8.19 parses IANA's list of vendors at each start, which takes longer than a BMC's answer. It prefers a
// list in its home folder, and power commands need no vendor names.
#pragma once

#include "agent/config/pool_config.h"

namespace hapair::agent {

// Writes a list with one entry. If that fails, ipmitool reads the system's.
void prepare_ipmitool_home(const FenceDeviceConfig& device);

}  // namespace hapair::agent
