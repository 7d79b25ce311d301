// Asks the kernel whether a pool's answers could reach a client network from this node.
#pragma once

#include <string>

namespace hapair::agent {

// `network` may have a prefix length. Also true if the node is not on the service address's network at all, which
// other checks report.
bool has_route(const std::string& network, const std::string& service_address);

}  // namespace hapair::agent
