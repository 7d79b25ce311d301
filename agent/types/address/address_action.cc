#include "agent/types/address/address_action.h"

#include <fcntl.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netlink/route/addr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <fstream>
#include <iostream>
#include <iterator>
#include <memory>
#include <tuple>

#include "agent/base/os/folders.h"
#include "agent/base/os/named_network.h"
#include "agent/types/address/address_record.h"
#include "agent/types/address/announce.h"
#include "agent/types/address/interface_poll.h"
#include "agent/types/address/namespace_link.h"
#include "agent/types/address/netlink.h"
#include "agent/types/address/network_namespace.h"
#include "agent/types/address/route_table.h"
#include "agent/types/address/socket_table.h"

namespace hapair::agent {
namespace {

constexpr int kAddressFailed = 1;
constexpr int kAddressNotRunning = 7;
constexpr int kAddressDegraded = 190;

using Done = NetlinkResult;

Done change_address(nl_sock* socket, bool add, const AddressBytes& bytes, int prefix_length, int interface) {
  const bool ipv4 = bytes.size() == sizeof(in_addr);
  const NetlinkAddress local = netlink_address(bytes);
  const std::unique_ptr<rtnl_addr, decltype(&rtnl_addr_put)> address(rtnl_addr_alloc(), rtnl_addr_put);
  if (!local || !address) return std::unexpected("out of memory");
  nl_addr_set_prefixlen(local.get(), prefix_length);
  rtnl_addr_set_ifindex(address.get(), interface);
  rtnl_addr_set_local(address.get(), local.get());
  if (!add) return checked(rtnl_addr_delete(socket, address.get(), 0), "remove the address");
  if (!ipv4) {
    // The address is usable at once, and is not chosen as the source of this node's own connections.
    rtnl_addr_set_flags(address.get(), IFA_F_NODAD);
    rtnl_addr_set_valid_lifetime(address.get(), UINT32_MAX);
    rtnl_addr_set_preferred_lifetime(address.get(), 0);
  }
  return checked(rtnl_addr_add(socket, address.get(), NLM_F_REPLACE), "add the address");
}

int prefix_length_of(const AddressBytes& mask) {
  int length = 0;
  for (const std::uint8_t byte : mask) length += std::popcount(byte);
  return length;
}

// Repeats the announcement, because a switch or a client can miss the first. Stops when the address is removed.
void announce_in_background(const AddressBytes& bytes, const LinkLayer& link) {
  const IpAddress address = ip_of(bytes);
  ConnectionLists lists =
      decode_connections(std::string(std::istreambuf_iterator<char>(std::cin), {})).value_or(ConnectionLists());
  announce(address, link);
  if (::fork() != 0) return;
  ::close_range(0, STDERR_FILENO, 0);
  tickle(address, link, lists[address]);
  for (const useconds_t pause_ms : {200U, 400U, 600U, 1000U, 2000U}) {
    ::usleep(pause_ms * 1000);
    if (holder_of(bytes, read_interfaces().value_or(std::vector<Interface>())) == nullptr) break;
    announce(address, link);
    tickle(address, link, lists[address]);
  }
  ::_exit(0);
}

// The node's addresses on `interface` in `subnet`. Its permanent address comes first, because the kernel lists
// secondary addresses, such as another pool's service address, later.
std::vector<AddressBytes> addresses_in(const Interface* interface, const Subnet* subnet) {
  std::vector<AddressBytes> found;
  if (interface == nullptr) return found;
  for (const AddressBytes& address : interface->in_order) {
    if (contains(*subnet, address)) found.push_back(address);
  }
  return found;
}

// Where the address belongs on this node.
struct Placement {
  AddressBytes address;
  int prefix_length = 0;
  LinkLayer link;
  std::vector<AddressBytes> node_addresses;
};

std::expected<Placement, std::string> placement_of(nl_sock* node, const AddressOrder& order) {
  const AddressBytes bytes = parse_address(order.ip);
  std::vector<Interface> interfaces = read_interfaces().value_or(std::vector<Interface>());
  if (!order.interface.empty())
    std::erase_if(interfaces, [&order](const Interface& each) { return each.name != order.interface; });
  const auto [interface, subnet] = subnet_of(bytes, interfaces);
  if (interface == nullptr && order.interface.empty())
    return std::unexpected("no interface has a subnet that contains " + order.ip +
                           "; check the link, or set the parameter nic");
  const auto link = link_named(node, interface != nullptr ? interface->name : order.interface);
  if (!link) return std::unexpected(link.error());
  const int prefix_length = !order.prefix_length.empty() ? std::atoi(order.prefix_length.c_str())
                            : subnet != nullptr          ? prefix_length_of(subnet->mask)
                                                         : static_cast<int>(bytes.size()) * 8;
  return Placement{bytes, prefix_length, *link, addresses_in(interface, subnet)};
}

std::expected<RouteSocket, std::string> socket_in(const std::string& netns) {
  if (const NamespaceVisit visit(netns); visit.entered()) return open_route_socket();
  return std::unexpected("the network namespace " + netns + " does not exist; an earlier resource must create it");
}

// Without a namespace or a gateway, the node's own routes apply.
Done set_routes(nl_sock* node, const AddressOrder& order, const Placement& place) {
  const RouteTable on_node(node, place.address, false);
  if (order.netns.empty() && order.gateway.empty()) {
    on_node.remove();
    return {};
  }
  std::vector<AddressBytes> sources = place.node_addresses;
  sources.push_back(place.address);
  auto routes = routes_through(node, place.link.index, sources);
  if (!routes) return std::unexpected(routes.error());
  const RouteInputs inputs{subnet_route(place.address, place.prefix_length, place.link.index),
                           parse_address(order.gateway), std::move(*routes)};
  if (order.netns.empty()) return on_node.set(plan_routes(inputs), inputs.gateway);
  const auto inside = socket_in(order.netns);
  if (!inside) return std::unexpected(inside.error());
  return NamespaceLink(order.netns, place.address).set_routes(node, inside->get(), inputs, place.node_addresses);
}

AddressRecord record_for(const AddressOrder& order) {
  return {order.run_dir.empty() ? "/run/hapair" : order.run_dir, order.ip, order.interface};
}

// In a namespace, the address would take the node's traffic. That stops a planned move, but not a takeover.
std::string namespace_problem(const AddressOrder& order) {
  const std::vector<Interface> interfaces = read_interfaces().value_or(std::vector<Interface>());
  const Interface* holder = order.netns.empty() ? nullptr : record_for(order).holder(interfaces);
  if (holder == nullptr) return {};
  return order.ip + " is this node's own address on " + holder->name + "; take it off the node, or choose another";
}

Done start_in_namespace(nl_sock* node, const AddressOrder& order, const Placement& place) {
  if (order.create_netns && !open_namespace(order.netns).valid()) {
    if (Done created = create_network_namespace(order.netns); !created) return created;
  }
  const auto inside = socket_in(order.netns);
  if (!inside) return std::unexpected(inside.error());
  const NamespaceLink link(order.netns, place.address);
  if (Done created = link.create(node, inside->get(), place.link.index); !created) return created;
  const auto layer = link_named(inside->get(), link.name());
  if (!layer) return std::unexpected(layer.error());
  Done done = change_address(inside->get(), true, place.address, place.prefix_length, layer->index);
  if (done) done = set_routes(node, order, place);
  if (const NamespaceVisit visit(order.netns); done && visit.entered()) announce_in_background(place.address, *layer);
  return done;
}

// The rules refuse a node's own address. A pair that has one nevertheless serves on it, and leaves it as it is.
Done start_on_node(nl_sock* node, const AddressOrder& order, const Placement& place) {
  const AddressRecord record = record_for(order);
  const auto interfaces = read_interfaces();
  if (!interfaces) return std::unexpected("cannot list the network interfaces");
  const bool borrows = record.holder(*interfaces) != nullptr && !record.belongs_to_pool();
  Done done = record.set(borrows ? AddressOrigin::borrowed : AddressOrigin::added);
  if (done && !borrows) done = change_address(node, true, place.address, place.prefix_length, place.link.index);
  if (done && !borrows) done = set_routes(node, order, place);
  if (done) announce_in_background(place.address, place.link);
  return done;
}

Done start_address(const AddressOrder& order) {
  const auto node = open_route_socket();
  if (!node) return std::unexpected(node.error());
  const auto place = placement_of(node->get(), order);
  if (!place) return std::unexpected(place.error());
  return order.netns.empty() ? start_on_node(node->get(), order, *place)
                             : start_in_namespace(node->get(), order, *place);
}

// A failure is only a warning, because the address still serves the clients on its own network. If the node has lost
// its interface, the routes stay as they are.
int follow_routes(const AddressOrder& order) {
  if (order.netns.empty() && (order.gateway.empty() || !record_for(order).belongs_to_pool())) return 0;
  const auto node = open_route_socket();
  const auto place = node ? placement_of(node->get(), order) : std::unexpected(node.error());
  const Done done = place ? set_routes(node->get(), order, *place) : Done();
  if (!done) std::fprintf(stderr, "%s\n", done.error().c_str());
  return done ? 0 : kAddressDegraded;
}

Done stop_address(nl_sock* socket, const AddressBytes& bytes, const std::vector<Interface>& interfaces) {
  for (const Interface& interface : interfaces) {
    for (const auto& [address, mask] : interface.addresses) {
      if (address != bytes) continue;
      const auto link = link_named(socket, interface.name);
      if (!link) return std::unexpected(link.error());
      // Without this setting, removing a subnet's primary address also removes its secondary addresses.
      if (bytes.size() == sizeof(in_addr))
        std::ofstream("/proc/sys/net/ipv4/conf/" + interface.name + "/promote_secondaries") << "1\n";
      if (Done removed = change_address(socket, false, bytes, prefix_length_of(mask), link->index); !removed)
        return removed;
    }
  }
  drop_connections(ip_of(bytes));
  return {};
}

// `ip netns delete` removes only the name. hapair can then no longer remove the address, which still answers.
std::expected<int, std::string> without_namespace(const AddressOrder& order, const NamespaceLink& link) {
  const auto node = open_route_socket();
  if (!node) return std::unexpected(node.error());
  if (link.exists(node->get()))
    return std::unexpected("the network namespace " + order.netns + " was deleted while it had the address");
  return order.action == "stop" ? 0 : kAddressNotRunning;
}

int monitor_on_node(const AddressRecord& record, const std::vector<Interface>& interfaces) {
  if (record.holder(interfaces) == nullptr) return kAddressNotRunning;
  if (record.belongs_to_pool() || record.origin() == AddressOrigin::borrowed) return 0;
  std::ignore = record.set(AddressOrigin::node);
  return kAddressNotRunning;
}

Done stop_on_node(nl_sock* socket, const AddressOrder& order, const std::vector<Interface>& interfaces) {
  const AddressRecord record = record_for(order);
  const AddressBytes bytes = parse_address(order.ip);
  const Interface* holder = record.holder(interfaces);
  RouteTable(socket, bytes, false).remove();
  if (holder != nullptr && !record.belongs_to_pool()) {
    if (record.set(AddressOrigin::node)) return {};
  } else {
    // Another interface may have the same link-local address for itself.
    std::vector<Interface> holders = interfaces;
    std::erase_if(holders, [&record](const Interface& each) { return record.holder({each}) == nullptr; });
    if (Done stopped = stop_address(socket, bytes, holders); !stopped) return stopped;
  }
  if (record.origin() != AddressOrigin::other_agent) record.erase();  // a reload may have given it to IPaddr2
  return {};
}

std::expected<int, std::string> act_on_address(const AddressOrder& order) {
  const auto code_of = [](const Done& done) -> std::expected<int, std::string> {
    if (!done) return std::unexpected(done.error());
    return 0;
  };
  const AddressBytes bytes = parse_address(order.ip);
  if (bytes.empty()) return std::unexpected("that is not an IP address");
  if (order.action == "start") return code_of(start_address(order));
  if (order.action != "stop" && order.action != "monitor")
    return std::unexpected("the action must be start, stop or monitor");
  const NamespaceLink link(order.netns, bytes);
  const NamespaceVisit visit(order.netns);
  if (!visit.entered()) return without_namespace(order, link);
  const auto interfaces = read_interfaces();
  if (!interfaces) return std::unexpected("cannot list the network interfaces");
  if (order.action == "monitor" && order.netns.empty()) return monitor_on_node(record_for(order), *interfaces);
  if (order.action == "monitor") return holder_of(bytes, *interfaces) != nullptr ? 0 : kAddressNotRunning;
  const auto socket = open_route_socket();
  if (!socket) return std::unexpected(socket.error());
  if (order.netns.empty()) return code_of(stop_on_node(socket->get(), order, *interfaces));
  const Done stopped = stop_address(socket->get(), bytes, *interfaces);
  return code_of(stopped ? link.remove(socket->get()) : stopped);
}

}  // namespace

std::string placement_problem(const AddressOrder& order) {
  const auto node = open_route_socket();
  const auto place = node ? placement_of(node->get(), order) : std::unexpected(node.error());
  if (!place) return place.error();
  std::array<char, IF_NAMESIZE> buffer{};
  if (::if_indextoname(static_cast<unsigned>(place->link.index), buffer.data()) == nullptr) return {};
  const std::string name = buffer.data();
  if (path_exists("/sys/class/net/" + name + "/brport") || path_exists("/sys/class/net/" + name + "/bonding_slave"))
    return name + " is a port of a bridge or bond; move the node's address there, or set the parameter nic to that";
  if (order.netns.empty() && order.ip.contains(':') &&
      value_in("/proc/sys/net/ipv6/conf/" + name + "/disable_ipv6") != "0")
    return "IPv6 is disabled on " + name + "; enable it";
  return namespace_problem(order);
}

int run_address_action(const AddressOrder& order) {
  const auto code = act_on_address(order);
  if (order.action == "monitor" && code == 0) return follow_routes(order);
  if (!code) std::fprintf(stderr, "%s\n", code.error().c_str());
  return code.value_or(kAddressFailed);
}

}  // namespace hapair::agent
