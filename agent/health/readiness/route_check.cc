#include "agent/health/readiness/route_check.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <algorithm>
#include <cstring>
#include <vector>
#include "agent/types/address/interface_poll.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

sockaddr_in6 discard_port_of(const AddressBytes& address, bool with_port) {
  constexpr std::uint16_t kDiscardPort = 9;
  const std::uint16_t port = with_port ? htons(kDiscardPort) : 0;
  sockaddr_in6 result{AF_INET6, port, 0, {}, 0};
  sockaddr_in ipv4{AF_INET, port, {}, {}};
  if (address.size() == sizeof(in_addr)) {
    std::memcpy(&ipv4.sin_addr, address.data(), address.size());
    std::memcpy(&result, &ipv4, sizeof ipv4);
  } else {
    std::memcpy(&result.sin6_addr, address.data(), address.size());
  }
  return result;
}

}  // namespace

// Connecting a datagram socket sends nothing. IPv4 can go through any of the node's interfaces, but IPv6 only through
// that of the service address.
bool has_route(const std::string& network, const std::string& service_address) {
  const AddressBytes client = parse_address(network.substr(0, network.find('/')));
  const std::vector<Interface> interfaces = read_interfaces().value_or(std::vector<Interface>());
  const auto found = subnet_of(parse_address(service_address), interfaces);
  if (found.first == nullptr || client.empty() || contains(*found.second, client)) return true;
  const bool ipv4 = client.size() == sizeof(in_addr);
  const Fd socket(::socket(ipv4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const std::string& name = found.first->name;
  if (!ipv4) ::setsockopt(socket.get(), SOL_SOCKET, SO_BINDTODEVICE, name.data(), static_cast<socklen_t>(name.size()));
  const auto own = std::ranges::find_if(found.first->in_order,
                                        [&found](const AddressBytes& each) { return contains(*found.second, each); });
  if (own != found.first->in_order.end()) {
    const sockaddr_in6 source = discard_port_of(*own, false);
    std::ignore = ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&source), sizeof source);
  }
  const sockaddr_in6 destination = discard_port_of(client, true);
  return ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&destination), sizeof destination) == 0;
}

}  // namespace hapair::agent
