// Connects a network namespace to the client network, for one service address.
//
// An IPVLAN interface carries the clients' traffic. It cannot reach the node that hosts it, so a veth pair carries the
// node's own traffic.
#pragma once

#include <string>
#include <vector>

#include "agent/types/address/netlink.h"
#include "agent/types/address/route_plan.h"

namespace hapair::agent {

class NamespaceLink {
 public:
  NamespaceLink(std::string netns, AddressBytes address);

  // The interface for the address, inside the namespace.
  [[nodiscard]] const std::string& name() const { return name_; }
  // `node` is a socket in the node's namespace, and `inside` is a socket in `netns`.
  [[nodiscard]] NetlinkResult create(nl_sock* node, nl_sock* inside, int parent) const;
  // Call after adding the address, and again to follow changes. What has no route through the client network goes
  // through the node, which routes it like its own traffic.
  [[nodiscard]] NetlinkResult set_routes(nl_sock* node, nl_sock* inside, RouteInputs inputs,
                                         const std::vector<AddressBytes>& node_addresses) const;
  [[nodiscard]] NetlinkResult remove(nl_sock* inside) const;
  // True while the namespace has the interfaces, even if it has lost its name.
  [[nodiscard]] bool exists(nl_sock* node) const { return link_named(node, local_name_).has_value(); }

 private:
  [[nodiscard]] NetlinkResult create_local_pair(nl_sock* node, int netns) const;
  [[nodiscard]] NetlinkResult create_client_link(nl_sock* node, int netns, int parent) const;
  [[nodiscard]] NetlinkResult bring_up(nl_sock* socket, const std::string& name) const;

  std::string netns_;
  AddressBytes address_;
  std::string name_;
  std::string local_name_;  // the name of both ends of the veth pair
};

}  // namespace hapair::agent
