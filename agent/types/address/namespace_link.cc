#include "agent/types/address/namespace_link.h"

#include <linux/if.h>
#include <linux/if_link.h>
#include <netinet/in.h>
#include <netlink/route/link.h>
#include <netlink/route/link/ipvlan.h>
#include <netlink/route/link/veth.h>

#include <array>
#include <cstdio>
#include <fstream>
#include <utility>

#include "agent/types/address/network_namespace.h"
#include "agent/types/address/route_table.h"

namespace hapair::agent {
namespace {

using Link = std::unique_ptr<rtnl_link, decltype(&rtnl_link_put)>;

// Eight hexadecimal digits for an interface name. An IPv6 address does not fit, so it is hashed.
std::string digits_of(const AddressBytes& address) {
  std::uint32_t value = 0;
  for (const std::uint8_t byte : address) value = value * (address.size() == sizeof(in_addr) ? 256 : 16777619) + byte;
  std::array<char, 9> text{};
  std::snprintf(text.data(), text.size(), "%08x", value);
  return text.data();
}

// Turns forwarding on only for what the namespace sends. IPv6 has such a setting since Linux 6.17.
bool let_node_forward(const std::string& interface, bool ipv4) {
  const std::string settings = ipv4 ? "/proc/sys/net/ipv4/conf/" : "/proc/sys/net/ipv6/conf/";
  if (std::ofstream(settings + interface + (ipv4 ? "/forwarding" : "/force_forwarding")) << "1" << std::flush)
    return true;
  return !ipv4 && std::ifstream(settings + "all/forwarding").get() == '1';
}

}  // namespace

NamespaceLink::NamespaceLink(std::string netns, AddressBytes address)
    : netns_(std::move(netns)),
      address_(std::move(address)),
      name_("service" + digits_of(address_)),
      local_name_("hapair" + digits_of(address_)) {}

// Both ends share a MAC address and use no ARP, so that each reaches addresses on any interface of the other side.
NetlinkResult NamespaceLink::create_local_pair(nl_sock* node, int netns) const {
  constexpr std::array<std::uint8_t, 6> kLinkAddress{0x02, 'h', 'a', 'p', 'a', 'i'};
  const NetlinkAddress link_address(nl_addr_build(AF_LLC, kLinkAddress.data(), kLinkAddress.size()), nl_addr_put);
  const Link own(rtnl_link_veth_alloc(), rtnl_link_put);
  if (!own || !link_address) return std::unexpected("out of memory");
  const Link peer(rtnl_link_veth_get_peer(own.get()), rtnl_link_put);
  for (rtnl_link* end : {own.get(), peer.get()}) {
    rtnl_link_set_name(end, local_name_.c_str());
    rtnl_link_set_addr(end, link_address.get());
    rtnl_link_set_flags(end, IFF_NOARP);
  }
  rtnl_link_set_ns_fd(peer.get(), netns);
  return checked(rtnl_link_add(node, own.get(), NLM_F_CREATE | NLM_F_EXCL), "create a veth pair");
}

// IPVLAN shares the parent's link address, which suits switches and hypervisors that filter. MACVLAN stands in where
// the kernel has no IPVLAN, or the parent already has MACVLAN interfaces.
NetlinkResult NamespaceLink::create_client_link(nl_sock* node, int netns, int parent) const {
  int result = 0;
  for (const bool ipvlan : {true, false}) {
    const Link link(rtnl_link_alloc(), rtnl_link_put);
    if (!link) return std::unexpected("out of memory");
    rtnl_link_set_type(link.get(), ipvlan ? "ipvlan" : "macvlan");
    if (ipvlan) rtnl_link_ipvlan_set_mode(link.get(), IPVLAN_MODE_L2);
    rtnl_link_set_name(link.get(), name_.c_str());
    rtnl_link_set_link(link.get(), parent);
    rtnl_link_set_ns_fd(link.get(), netns);
    result = rtnl_link_add(node, link.get(), NLM_F_CREATE | NLM_F_EXCL);
    if (result >= 0) break;
  }
  return checked(result, "create an IPVLAN or MACVLAN interface, which needs an Ethernet interface");
}

// Call from within the interface's namespace. Router advertisements are ignored, so it gets no automatic address.
NetlinkResult NamespaceLink::bring_up(nl_sock* socket, const std::string& name) const {
  const std::string settings = "/proc/sys/net/ipv6/conf/" + name;
  std::ofstream(settings + "/accept_ra") << "0\n";
  std::ofstream(settings + "/disable_ipv6") << (address_.size() == sizeof(in_addr) ? "1\n" : "0\n");
  // A strict filter would drop a client whose answers go through the node.
  std::ofstream("/proc/sys/net/ipv4/conf/" + name + "/rp_filter") << "2\n";
  rtnl_link* found = nullptr;
  if (auto got = checked(rtnl_link_get_kernel(socket, 0, name.c_str(), &found), "find " + name); !got) return got;
  const Link link(found, rtnl_link_put);
  const Link change(rtnl_link_alloc(), rtnl_link_put);
  if (!change) return std::unexpected("out of memory");
  rtnl_link_set_flags(change.get(), IFF_UP);
  return checked(rtnl_link_change(socket, link.get(), change.get(), 0), "bring up " + name);
}

NetlinkResult NamespaceLink::create(nl_sock* node, nl_sock* inside, int parent) const {
  const Fd netns = open_namespace(netns_);
  NetlinkResult done;
  if (!link_named(inside, local_name_)) done = create_local_pair(node, netns.get());
  if (done && !link_named(inside, name_)) done = create_client_link(node, netns.get(), parent);
  if (done) done = bring_up(node, local_name_);
  const NamespaceVisit visit(netns_);
  if (!visit.entered()) return std::unexpected("the network namespace " + netns_ + " has vanished");
  if (done) done = bring_up(inside, local_name_);
  return done ? bring_up(inside, name_) : done;
}

NetlinkResult NamespaceLink::set_routes(nl_sock* node, nl_sock* inside, RouteInputs inputs,
                                        const std::vector<AddressBytes>& node_addresses) const {
  const auto client = link_named(inside, name_);
  const auto inner = link_named(inside, local_name_);
  const auto outer = link_named(node, local_name_);
  if (!client || !inner || !outer) return std::unexpected("an interface of the namespace has vanished");
  NetlinkResult done =
      add_host_route(node, address_, outer->index, node_addresses.empty() ? AddressBytes() : node_addresses.front());
  for (const AddressBytes& each : node_addresses) {
    if (done) done = add_host_route(inside, each, inner->index, {});
  }
  if (!done) return done;
  inputs.subnet.interface = client->index;
  if (let_node_forward(local_name_, address_.size() == sizeof(in_addr))) inputs.interface_to_node = inner->index;
  return RouteTable(inside, address_, true).set(plan_routes(inputs), inputs.gateway);
}

// The veth pair goes last, because exists() looks for it.
NetlinkResult NamespaceLink::remove(nl_sock* inside) const {
  RouteTable(inside, address_, true).remove();
  for (const std::string& name : {name_, local_name_}) {
    const Link link(rtnl_link_alloc(), rtnl_link_put);
    if (!link) return std::unexpected("out of memory");
    rtnl_link_set_name(link.get(), name.c_str());
    if (const int result = rtnl_link_delete(inside, link.get()); result != -NLE_NODEV && result < 0)
      return checked(result, "remove " + name);
  }
  return {};
}

}  // namespace hapair::agent
