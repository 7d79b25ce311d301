// Reads this node's own BMC with ipmitool, through the kernel's IPMI driver.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/base/os/process.h"

namespace hapair::agent {

ProcessSpec own_bmc_call(const std::string& ipmitool, std::vector<std::string> words);
// The IPv4 address in the output of `lan print`; empty if the BMC has none.
std::string bmc_address_in(std::string_view output);

}  // namespace hapair::agent
