// Wrappers around libnl for the address actions.
#pragma once

#include <netlink/addr.h>
#include <netlink/netlink.h>

#include <expected>
#include <memory>
#include <string>

#include "agent/types/address/announce.h"

namespace hapair::agent {

using NetlinkResult = std::expected<void, std::string>;
using RouteSocket = std::unique_ptr<nl_sock, decltype(&nl_socket_free)>;
using NetlinkAddress = std::unique_ptr<nl_addr, decltype(&nl_addr_put)>;

// `what` completes "cannot ...".
NetlinkResult checked(int result, const std::string& what);
// The socket belongs to the calling thread's current network namespace.
std::expected<RouteSocket, std::string> open_route_socket();
std::expected<LinkLayer, std::string> link_named(nl_sock* socket, const std::string& name);
NetlinkAddress netlink_address(const AddressBytes& bytes);
// Empty for a null pointer.
AddressBytes bytes_in(nl_addr* address);

}  // namespace hapair::agent
