// The fabrics for PortsRequest::direct. They are a target of their own, hapair_ccm_direct, so that other clients need
// no RDMA library.
#pragma once

#include <memory>

#include "ccm/fabric/port_fabric.h"

namespace hapair::ccm {

// Null if the route's fabric cannot be opened.
std::unique_ptr<PortFabric> open_direct_fabric(const RailRoute& route);

}  // namespace hapair::ccm
