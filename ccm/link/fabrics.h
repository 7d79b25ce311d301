// Creates each rail's configured fabrics: one for the early channel, and one for the clients' ports.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "ccm/config/pair_config.h"
#include "ccm/fabric/fabric.h"
#include "ccm/fabric/port_fabric.h"

namespace hapair::ccm {

// Opens one fabric for each rail, in configuration order. The error names the rail. With `trace`, each logs its calls
// (ccm/fabric/traced_fabric.h). Not real-time.
std::expected<std::vector<std::unique_ptr<Fabric>>, std::string> open_fabrics(const PairConfig& config, bool trace);
std::expected<std::vector<std::unique_ptr<PortFabric>>, std::string> open_port_fabrics(const PairConfig& config);

// How long the rail's transport may need to recover from packet loss; zero if the operation deadline covers it.
Duration stall_timeout_of(const RailConfig& rail);
// The longest time that the fabric itself gives a connection attempt; zero if it needs no extra time.
Duration setup_timeout_of(const RailConfig& rail);

}  // namespace hapair::ccm
