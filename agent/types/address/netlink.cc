#include "agent/types/address/netlink.h"

#include <netinet/in.h>
#include <netlink/route/link.h>

namespace hapair::agent {

AddressBytes bytes_in(nl_addr* address) {
  if (address == nullptr) return {};
  const auto* bytes = static_cast<const std::uint8_t*>(nl_addr_get_binary_addr(address));
  return {bytes, bytes + nl_addr_get_len(address)};
}

NetlinkResult checked(int result, const std::string& what) {
  if (result >= 0) return {};
  return std::unexpected("cannot " + what + ": " + nl_geterror(result));
}

std::expected<RouteSocket, std::string> open_route_socket() {
  RouteSocket socket(nl_socket_alloc(), nl_socket_free);
  const auto opened = checked(socket ? nl_connect(socket.get(), NETLINK_ROUTE) : -NLE_NOMEM, "open a netlink socket");
  if (!opened) return std::unexpected(opened.error());
  return socket;
}

std::expected<LinkLayer, std::string> link_named(nl_sock* socket, const std::string& name) {
  rtnl_link* link = nullptr;
  if (const auto found = checked(rtnl_link_get_kernel(socket, 0, name.c_str(), &link), "find interface " + name);
      !found)
    return std::unexpected(found.error());
  LinkLayer layer{rtnl_link_get_ifindex(link), static_cast<std::uint16_t>(rtnl_link_get_arptype(link)),
                  bytes_in(rtnl_link_get_addr(link)), bytes_in(rtnl_link_get_broadcast(link))};
  rtnl_link_put(link);
  return layer;
}

NetlinkAddress netlink_address(const AddressBytes& bytes) {
  return {nl_addr_build(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), bytes.size()), nl_addr_put};
}

}  // namespace hapair::agent
