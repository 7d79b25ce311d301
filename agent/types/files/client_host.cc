#include "agent/types/files/client_host.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <optional>
#include <set>
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

using HostKind = ClientHost::Kind;

struct Network {
  int family = AF_INET;
  std::array<std::uint8_t, sizeof(in6_addr)> bytes{};
  int prefix_length = 0;
};

std::optional<int> prefix_length_in(const std::string& text, int family) {
  int length = -1;
  in_addr mask{};
  if (family == AF_INET && ::inet_pton(AF_INET, text.c_str(), &mask) == 1) {
    const std::uint32_t bits = ntohl(mask.s_addr);
    length = std::countl_one(bits) == std::popcount(bits) ? std::popcount(bits) : -1;
  } else if (std::from_chars(text.data(), text.data() + text.size(), length).ptr != text.data() + text.size()) {
    return std::nullopt;
  }
  return length >= 0 && length <= (family == AF_INET ? 32 : 128) ? std::optional(length) : std::nullopt;
}

std::optional<Network> parse_network(std::string_view text) {
  const std::size_t slash = text.find('/');
  std::string address(text.substr(0, slash));
  if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
  Network network{.family = address.contains(':') ? AF_INET6 : AF_INET};
  if (address.contains('\0') || ::inet_pton(network.family, address.c_str(), network.bytes.data()) != 1)
    return std::nullopt;
  const std::optional<int> length = slash == std::string_view::npos
                                        ? (network.family == AF_INET ? 32 : 128)
                                        : prefix_length_in(std::string(text.substr(slash + 1)), network.family);
  if (!length) return std::nullopt;
  network.prefix_length = *length;
  return network;
}

std::string address_in(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, bytes, text.data(), text.size());
}

}  // namespace

int ClientHost::rank() const {
  constexpr std::array kOrder{Kind::address, Kind::name, Kind::network, Kind::wildcard, Kind::netgroup, Kind::anyone};
  return static_cast<int>(std::ranges::find(kOrder, kind) - kOrder.begin());
}

std::expected<ClientHost, std::string> parse_client_host(std::string_view text) {
  constexpr std::size_t kLongestName = 253;
  if (text == "*") return ClientHost{HostKind::anyone, "*"};
  if (const auto network = parse_network(text)) {
    const std::string address = address_in(network->family, network->bytes.data());
    if (!text.contains('/')) return ClientHost{HostKind::address, address};
    return ClientHost{HostKind::network, address + "/" + std::to_string(network->prefix_length)};
  }
  if (text.find_first_not_of("0123456789.*?") == std::string_view::npos || text.find_first_of(":/") != text.npos)
    return std::unexpected(shown(text) + " is not an address or network; write 192.0.2.5 or 192.0.2.0/24");
  if (text.size() <= kLongestName && text.find_first_of(".-") != 0) {
    if (text.starts_with('@') && letters_and(text.substr(1), "._-"))
      return ClientHost{HostKind::netgroup, std::string(text)};
    if (letters_and(text, "._-")) return ClientHost{HostKind::name, in_lower_case(std::string(text))};
    if (letters_and(text, "._-*?[]")) return ClientHost{HostKind::wildcard, in_lower_case(std::string(text))};
  }
  return std::unexpected(shown(text) +
                         " is not a client; write an address, a network, a name, *.example.org, @netgroup or *");
}

std::string overlap_key(const ClientHost& host) {
  const auto network = host.is_numeric() ? parse_network(host.text) : std::nullopt;
  if (!network) return host.kind == HostKind::anyone ? "" : "name " + host.text + " ";
  std::string key = network->family == AF_INET ? "4" : "6";
  for (int bit = 0; bit < network->prefix_length; ++bit)
    key += (network->bytes.at(static_cast<std::size_t>(bit / 8)) & (0x80 >> bit % 8)) != 0 ? '1' : '0';
  return key;
}

bool hosts_overlap(const ClientHost& one, const ClientHost& other) {
  return overlap_key(one).starts_with(overlap_key(other)) || overlap_key(other).starts_with(overlap_key(one));
}

std::expected<std::vector<std::string>, std::string> addresses_of(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &found); error != 0)
    return std::unexpected(::gai_strerror(error));
  std::set<std::string> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    addresses.insert(each->ai_family == AF_INET
                         ? address_in(AF_INET, &reinterpret_cast<const sockaddr_in*>(each->ai_addr)->sin_addr)
                         : address_in(AF_INET6, &reinterpret_cast<const sockaddr_in6*>(each->ai_addr)->sin6_addr));
  }
  ::freeaddrinfo(found);
  return std::vector(addresses.begin(), addresses.end());
}

}  // namespace hapair::files
