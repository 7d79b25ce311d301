// Applies one rail's early_boot to its interface: name, MTU, VLAN or partition, address and soft RDMA device.
#pragma once

#include <string>
#include <vector>

#include "ccm/config/pair_config.h"

namespace hapair::ccm {

// Goes on after a failed step where it can. Logs the outcome, and returns the failures as sentences.
std::vector<std::string> set_up_rail(const RailConfig& rail, const std::string& interface, int index);

}  // namespace hapair::ccm
