// The TCP connections of clients to service addresses, as the nodes mirror them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/types/address/service_links.h"

namespace hapair::agent {

using IpAddress = std::array<std::uint8_t, 16>;  // IPv4 is mapped: ::ffff:a.b.c.d

IpAddress ip_of(const AddressBytes& bytes);
AddressBytes short_form(const IpAddress& address);  // 4 bytes for IPv4
std::string address_text(const IpAddress& address);

// Wire format, in network byte order.
struct Connection {
  IpAddress server{};
  IpAddress client{};
  std::uint16_t server_port_be = 0;
  std::uint16_t client_port_be = 0;
  auto operator<=>(const Connection&) const = default;
};
static_assert(sizeof(Connection) == 36);

inline constexpr std::size_t kMaxConnections = 100'000;  // per node; further ones are not tracked

using ConnectionLists = std::map<IpAddress, std::vector<Connection>>;  // by service address

// In the encoding, each list starts with a heading: a Connection in which only `server` is set.
std::string encode_connections(const ConnectionLists& lists);
std::optional<ConnectionLists> decode_connections(std::string_view bytes);

}  // namespace hapair::agent
