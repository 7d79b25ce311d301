#include "agent/types/address/route_plan.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace hapair::agent {

Route subnet_route(AddressBytes address, int prefix_length, int interface) {
  for (int remaining = prefix_length; std::uint8_t& byte : address) {
    byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(remaining, 0, 8));
    remaining -= 8;
  }
  return {.destination = std::move(address), .prefix_length = prefix_length, .interface = interface};
}

bool covers(const Route& route, const AddressBytes& address) {
  return subnet_route(address, route.prefix_length, 0).destination == route.destination;
}

std::set<Route> plan_routes(RouteInputs inputs) {
  std::ranges::stable_sort(inputs.node_routes, {}, [&inputs](const NodeRoute& each) {
    const AddressBytes& gateway = each.route.gateway;
    const bool link_local = gateway.size() == 16 && gateway[0] == 0xfe && gateway[1] == 0x80;
    return std::tuple(!gateway.empty() && !link_local && !covers(inputs.subnet, gateway), each.table, each.metric);
  });
  std::map<std::pair<AddressBytes, int>, Route> chosen;
  const auto offer = [&chosen](const Route& route) {
    chosen.try_emplace({route.destination, route.prefix_length}, route);
  };
  const AddressBytes anywhere(inputs.subnet.destination.size());
  offer(inputs.subnet);
  if (!inputs.gateway.empty()) offer({anywhere, 0, inputs.gateway, inputs.subnet.interface});
  for (NodeRoute& each : inputs.node_routes) {
    each.route.interface = inputs.subnet.interface;
    offer(each.route);
  }
  if (inputs.interface_to_node != 0) offer({anywhere, 0, {}, inputs.interface_to_node});
  std::set<Route> routes;
  for (const auto& [destination, route] : chosen) routes.insert(route);
  return routes;
}

}  // namespace hapair::agent
