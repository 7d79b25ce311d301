// Chooses the routes for the traffic of one service address. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <vector>
#include "agent/types/address/service_links.h"

namespace hapair::agent {

struct Route {
  AddressBytes destination;
  int prefix_length = 0;
  AddressBytes gateway{};  // empty: the destination is on the link
  int interface = 0;
  std::uint32_t mtu = 0;

  auto operator<=>(const Route&) const = default;
};

// A route of the node through the client interface.
struct NodeRoute {
  // In the order of preference.
  enum class Table : std::uint8_t { for_this_source, main, other };
  Route route;
  Table table = Table::main;
  std::uint32_t metric = 0;
};

struct RouteInputs {
  Route subnet;          // of the service address, with the interface that has it
  AddressBytes gateway;  // as configured; may be empty
  std::vector<NodeRoute> node_routes;
  int interface_to_node = 0;  // if the node can forward what has no other route; otherwise 0
};

bool covers(const Route& route, const AddressBytes& address);
// The route to the subnet of `address`.
Route subnet_route(AddressBytes address, int prefix_length, int interface);
// One route for each destination. A router in the address's own subnet is preferred, because others may ignore it.
std::set<Route> plan_routes(RouteInputs inputs);

}  // namespace hapair::agent
