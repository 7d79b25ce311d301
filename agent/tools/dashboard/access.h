// Request checks against cross-site attacks. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hapair::dashboard {

// Guards against DNS rebinding. Only an address, localhost or a configured name is accepted as the Host.
bool is_own_host(std::string_view host_header, const std::vector<std::string>& names);

// True if the Origin has this server's scheme, name and port.
bool is_own_origin(std::string_view origin, std::string_view host_header, bool tls);

// Name and password of "Authorization: Basic ...".
std::optional<std::pair<std::string, std::string>> credentials_of(std::string_view authorization);

// Parses {"pools": ["pool-a"]}, with at least one pool. Any other key is refused, because ignoring it could change the
// meaning.
struct PoolsAsked {
  std::vector<std::string> pools;
  std::string problem;
};
PoolsAsked pools_asked(const std::string& body);

}  // namespace hapair::dashboard
