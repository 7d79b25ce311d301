#include "agent/tools/dashboard/access.h"

#include <netinet/in.h>
#include <sodium.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include "agent/base/os/text.h"
#include "agent/config/dashboard_config.h"

namespace hapair::dashboard {
namespace {

constexpr std::size_t kMaxPools = 64;
constexpr std::size_t kMaxAuthorizationBytes = 1024;

// The host without its port or IPv6 brackets; empty if it is invalid.
std::string name_in(std::string_view host) {
  std::size_t end = host.find(':');
  if (host.starts_with('[')) {
    end = host.find(']');
    if (end == std::string_view::npos) return {};
    const std::string_view behind = host.substr(end + 1);
    if (!behind.empty() && behind.front() != ':') return {};
    return std::string(host.substr(1, end - 1));
  }
  return in_lower_case(std::string(host.substr(0, end)));
}

}  // namespace

bool is_own_host(std::string_view host_header, const std::vector<std::string>& names) {
  const std::string name = name_in(host_header);
  if (name.empty()) return false;
  return name == "localhost" || agent::is_address(name) || std::ranges::find(names, name) != names.end();
}

bool is_own_origin(std::string_view origin, std::string_view host_header, bool tls) {
  return origin == (tls ? "https://" : "http://") + std::string(host_header);
}

std::optional<std::pair<std::string, std::string>> credentials_of(std::string_view authorization) {
  constexpr std::string_view kScheme = "Basic ";
  if (!authorization.starts_with(kScheme) || authorization.size() > kMaxAuthorizationBytes) return std::nullopt;
  authorization.remove_prefix(kScheme.size());
  std::string plain(authorization.size(), '\0');
  std::size_t length = 0;
  const int decoded =
      sodium_base642bin(reinterpret_cast<unsigned char*>(plain.data()), plain.size(), authorization.data(),
                        authorization.size(), nullptr, &length, nullptr, sodium_base64_VARIANT_ORIGINAL);
  if (decoded != 0) return std::nullopt;
  plain.resize(length);
  const std::size_t colon = plain.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return std::pair(plain.substr(0, colon), plain.substr(colon + 1));
}

PoolsAsked pools_asked(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  PoolsAsked refused{.pools = {}, .problem = "expected {\"pools\": [NAME, ...]} and nothing else"};
  if (!json.is_object() || json.size() != 1 || !json.contains("pools") || !json["pools"].is_array()) return refused;
  const auto& pools = json["pools"];
  // hapaird takes an empty list as all pools, but the page must name the pools that it showed.
  if (pools.empty() || pools.size() > kMaxPools) return refused;
  PoolsAsked asked;
  for (const auto& pool : pools) {
    if (!pool.is_string()) return refused;
    asked.pools.push_back(pool.get<std::string>());
  }
  return asked;
}

}  // namespace hapair::dashboard
