// The kernel's TCP sockets, through sock_diag(7).
#pragma once

#include <optional>
#include <set>

#include "agent/types/address/connection.h"

namespace hapair::agent {

// The connections to these addresses, in a stable order. Nothing if the kernel does not answer.
std::optional<ConnectionLists> list_connections(const std::set<IpAddress>& addresses);
// Closes the sockets of a removed address. Otherwise they would answer clients with stale sequence numbers when the
// address moves back here. A kernel without CONFIG_INET_DIAG_DESTROY keeps them until they time out.
void drop_connections(const IpAddress& address);

}  // namespace hapair::agent
