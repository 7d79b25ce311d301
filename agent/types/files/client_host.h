// One host, or set of hosts, in the client list of an export or a share.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::files {

inline constexpr const char* kNoExceptions = "EXCEPT excludes nobody here; list only the clients that may connect";

struct ClientHost {
  enum class Kind : std::uint8_t { anyone, address, network, name, wildcard, netgroup };
  Kind kind = Kind::anyone;
  std::string text;  // addresses are in their canonical form, and networks have a prefix length

  [[nodiscard]] bool is_numeric() const { return kind == Kind::address || kind == Kind::network; }
  // mountd prefers the lower rank: an address, a name, a network, a wildcard, a netgroup, and last anyone.
  [[nodiscard]] int rank() const;
  bool operator==(const ClientHost&) const = default;
};

std::expected<ClientHost, std::string> parse_client_host(std::string_view text);
// Whether some client is certain to match both. Names are not looked up.
bool hosts_overlap(const ClientHost& one, const ClientHost& other);
// Two hosts overlap if the key of one begins with the key of the other.
std::string overlap_key(const ClientHost& host);
// The sorted addresses of a name. The error is the resolver's.
std::expected<std::vector<std::string>, std::string> addresses_of(const std::string& name);

}  // namespace hapair::files
