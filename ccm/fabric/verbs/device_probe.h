// Tests whether an RDMA device supports what a rail needs, without listening or connecting.
#pragma once

#include <expected>
#include <string>

#include "ccm/fabric/verbs/capabilities.h"

namespace hapair::ccm::verbs {

struct ProbedDevice {
  std::string name;
  std::string firmware;
  bool software = false;  // soft-RoCE or soft-iWARP
  bool port_active = false;
  Capabilities capabilities;
};

// The error names the call that failed.
std::expected<ProbedDevice, std::string> probe_device(const std::string& address);

}  // namespace hapair::ccm::verbs
