#include "agent/types/address/connection.h"

#include <arpa/inet.h>
#include <algorithm>
#include <cstring>

namespace hapair::agent {
namespace {

constexpr IpAddress kMappedPrefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr std::ptrdiff_t kMappedPrefixBytes = 12;

}  // namespace

IpAddress ip_of(const AddressBytes& bytes) {
  IpAddress address = kMappedPrefix;
  std::ranges::copy_backward(bytes, address.end());
  return address;
}

AddressBytes short_form(const IpAddress& address) {
  const bool mapped = std::equal(address.begin(), address.begin() + kMappedPrefixBytes, kMappedPrefix.begin());
  return {address.begin() + (mapped ? kMappedPrefixBytes : 0), address.end()};
}

std::string encode_connections(const ConnectionLists& lists) {
  std::string bytes;
  for (const auto& [address, list] : lists) {
    const Connection heading{.server = address};
    bytes.append(reinterpret_cast<const char*>(&heading), sizeof heading);
    if (!list.empty()) bytes.append(reinterpret_cast<const char*>(list.data()), list.size() * sizeof(Connection));
  }
  return bytes;
}

std::optional<ConnectionLists> decode_connections(std::string_view bytes) {
  if (bytes.size() % sizeof(Connection) != 0) return std::nullopt;
  ConnectionLists lists;
  for (; !bytes.empty(); bytes.remove_prefix(sizeof(Connection))) {
    Connection connection;
    std::memcpy(&connection, bytes.data(), sizeof connection);
    std::vector<Connection>& list = lists[connection.server];
    if (connection.server_port_be != 0) list.push_back(connection);
  }
  return lists;
}

std::string address_text(const IpAddress& address) {
  const AddressBytes bytes = short_form(address);
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

}  // namespace hapair::agent
