#include "agent/address/address_action.h"

#include <fcntl.h>
#include <linux/if_addr.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <fstream>
#include <iostream>
#include <iterator>
#include <memory>

#include "agent/address/announce.h"
#include "agent/address/socket_table.h"
#include "agent/reachability/interface_poll.h"

namespace hapair::agent {
namespace {

constexpr int kAddressFailed = 1;
constexpr int kAddressNotRunning = 7;

using Done = std::expected<void, std::string>;
using RouteSocket = std::unique_ptr<nl_sock, decltype(&nl_socket_free)>;

Done checked(int result, const std::string& what) {
  if (result >= 0) return {};
  return std::unexpected("cannot " + what + ": " + nl_geterror(result));
}

AddressBytes bytes_in(nl_addr* address) {
  if (address == nullptr) return {};
  const auto* bytes = static_cast<const std::uint8_t*>(nl_addr_get_binary_addr(address));
  return {bytes, bytes + nl_addr_get_len(address)};
}

std::expected<LinkLayer, std::string> link_named(nl_sock* socket, const std::string& name) {
  rtnl_link* link = nullptr;
  if (const Done found = checked(rtnl_link_get_kernel(socket, 0, name.c_str(), &link), "find interface " + name);
      !found)
    return std::unexpected(found.error());
  LinkLayer layer{rtnl_link_get_ifindex(link), static_cast<std::uint16_t>(rtnl_link_get_arptype(link)),
                  bytes_in(rtnl_link_get_addr(link)), bytes_in(rtnl_link_get_broadcast(link))};
  rtnl_link_put(link);
  return layer;
}

Done change_address(nl_sock* socket, bool add, const AddressBytes& bytes, int prefix_length, int interface) {
  const bool ipv4 = bytes.size() == sizeof(in_addr);
  const std::unique_ptr<nl_addr, decltype(&nl_addr_put)> local(
      nl_addr_build(ipv4 ? AF_INET : AF_INET6, bytes.data(), bytes.size()), nl_addr_put);
  const std::unique_ptr<rtnl_addr, decltype(&rtnl_addr_put)> address(rtnl_addr_alloc(), rtnl_addr_put);
  if (!local || !address) return std::unexpected("out of memory");
  nl_addr_set_prefixlen(local.get(), prefix_length);
  rtnl_addr_set_ifindex(address.get(), interface);
  rtnl_addr_set_local(address.get(), local.get());
  if (!add) return checked(rtnl_addr_delete(socket, address.get(), 0), "remove the address");
  if (!ipv4) {
    // It is usable at once, and is not chosen as the source of this node's own connections.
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

// A switch or a client can miss the first round. Nothing is sent once the address has left.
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

Done start_address(nl_sock* socket, const AddressOrder& order, std::vector<Interface> interfaces) {
  const AddressBytes bytes = parse_address(order.ip);
  if (!order.interface.empty())
    std::erase_if(interfaces, [&order](const Interface& each) { return each.name != order.interface; });
  const auto [interface, subnet] = subnet_of(bytes, interfaces);
  if (interface == nullptr && order.interface.empty())
    return std::unexpected("no interface has a subnet that contains " + order.ip + "; set the parameter nic");
  const auto link = link_named(socket, interface != nullptr ? interface->name : order.interface);
  if (!link) return std::unexpected(link.error());
  const int prefix_length = !order.prefix_length.empty() ? std::atoi(order.prefix_length.c_str())
                            : subnet != nullptr          ? prefix_length_of(subnet->mask)
                                                         : static_cast<int>(bytes.size()) * 8;
  if (Done added = change_address(socket, true, bytes, prefix_length, link->index); !added) return added;
  announce_in_background(bytes, *link);
  return {};
}

Done stop_address(nl_sock* socket, const AddressBytes& bytes, const std::vector<Interface>& interfaces) {
  for (const Interface& interface : interfaces) {
    for (const auto& [address, mask] : interface.addresses) {
      if (address != bytes) continue;
      const auto link = link_named(socket, interface.name);
      if (!link) return std::unexpected(link.error());
      // Otherwise the first address of a subnet would take the others with it.
      if (bytes.size() == sizeof(in_addr))
        std::ofstream("/proc/sys/net/ipv4/conf/" + interface.name + "/promote_secondaries") << "1\n";
      if (Done removed = change_address(socket, false, bytes, prefix_length_of(mask), link->index); !removed)
        return removed;
    }
  }
  drop_connections(ip_of(bytes));
  return {};
}

std::expected<int, std::string> act_on_address(const AddressOrder& order) {
  const AddressBytes bytes = parse_address(order.ip);
  if (bytes.empty()) return std::unexpected("that is not an IP address");
  const auto interfaces = read_interfaces();
  if (!interfaces) return std::unexpected("cannot list the network interfaces");
  if (order.action == "monitor") return holder_of(bytes, *interfaces) != nullptr ? 0 : kAddressNotRunning;
  const RouteSocket socket(nl_socket_alloc(), nl_socket_free);
  Done done = checked(socket ? nl_connect(socket.get(), NETLINK_ROUTE) : -NLE_NOMEM, "open a netlink socket");
  if (done) {
    done = order.action == "start"  ? start_address(socket.get(), order, *interfaces)
           : order.action == "stop" ? stop_address(socket.get(), bytes, *interfaces)
                                    : std::unexpected("the action must be start, stop or monitor");
  }
  if (!done) return std::unexpected(done.error());
  return 0;
}

}  // namespace

int run_address_action(const AddressOrder& order) {
  const auto code = act_on_address(order);
  if (!code) std::fprintf(stderr, "%s\n", code.error().c_str());
  return code.value_or(kAddressFailed);
}

}  // namespace hapair::agent
