// Reads the node's routes, and keeps a routing table for one service address. Each address has its own table, so that
// several in one namespace answer through their own networks.
#pragma once

#include <cstdint>
#include <expected>
#include <set>
#include <string>
#include <vector>
#include "agent/types/address/netlink.h"
#include "agent/types/address/route_plan.h"

namespace hapair::agent {

// The routes through `interface` in all tables. `sources` are the service address and the node's own in its subnet.
std::expected<std::vector<NodeRoute>, std::string> routes_through(nl_sock* node, int interface,
                                                                  const std::vector<AddressBytes>& sources);
// `source` may be empty.
NetlinkResult add_host_route(nl_sock* socket, const AddressBytes& host, int interface, const AddressBytes& source);

class RouteTable {
 public:
  // In a pool's namespace, the table follows the main one and serves all traffic. On the node, it comes first, and
  // serves only what is sent from the address.
  RouteTable(nl_sock* socket, AddressBytes address, bool in_namespace);

  // Fails only if the kernel refuses a route through `gateway`, or a rule.
  [[nodiscard]] NetlinkResult set(const std::set<Route>& routes, const AddressBytes& gateway) const;
  void remove() const;

 private:
  [[nodiscard]] int change_rule(bool add, bool for_any_source) const;

  nl_sock* socket_;
  AddressBytes address_;
  bool in_namespace_;
  std::uint32_t number_;
};

}  // namespace hapair::agent
