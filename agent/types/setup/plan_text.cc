#include "agent/types/setup/plan_text.h"

#include <arpa/inet.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <random>

#include "agent/base/os/text.h"
#include "ccm/base/escape.h"
#include "ccm/base/join.h"

namespace hapair::cli {

std::string random_seed() {
  std::random_device source;
  return fmt::format("{:08x}{:08x}{:08x}{:08x}", source(), source(), source(), source());
}

Checked check_encoding(std::string_view text) {
  for (std::size_t at = 0; at < text.size(); at += utf8_length(text, at)) {
    if (utf8_length(text, at) == 0)
      return std::unexpected(fmt::format("byte {} is not UTF-8; set the terminal or the script to UTF-8", at + 1));
  }
  return {};
}

bool is_volume_name(std::string_view text) { return letters_and(text, "._+-") && text.find_first_of(".-") != 0; }

Taken<std::string> take_path(std::string_view text) {
  if (const Checked encoded = check_encoding(text); !encoded) return std::unexpected(encoded.error());
  const bool plain = text.starts_with('/') && text.find_first_of("\n\r") == std::string_view::npos;
  if (!plain) return std::unexpected(not_allowed(text, "an absolute path"));
  return std::string(text);
}

std::string in_json(std::string_view text) {
  using Json = nlohmann::json;
  return Json(std::string(text)).dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string not_allowed(std::string_view found, std::string_view allowed) {
  return fmt::format("found {}; allowed: {}", found.empty() ? "nothing" : in_json(found), allowed);
}

std::vector<std::string> parts_of(std::string_view text, char at) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(at), text.size());
    if (end > 0) parts.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

std::string comma_lines(const std::vector<std::string>& lines) { return joined(lines, ",\n"); }

std::string subnet_of(const std::string& address, int prefix_length) {
  const int family = address.contains(':') ? AF_INET6 : AF_INET;
  std::array<std::uint8_t, sizeof(in6_addr)> bytes{};
  ::inet_pton(family, address.c_str(), bytes.data());
  int bits = prefix_length;
  for (std::uint8_t& byte : bytes) {
    byte &= static_cast<std::uint8_t>(0xff00U >> std::clamp(bits, 0, 8));
    bits -= 8;
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  return fmt::format("{}/{}", ::inet_ntop(family, bytes.data(), text.data(), text.size()), prefix_length);
}

std::string broadcast_of(const std::string& address, int prefix_length) {
  in_addr value{};
  ::inet_pton(AF_INET, address.c_str(), &value);
  value.s_addr |= htonl(static_cast<std::uint32_t>(0xffffffffULL >> prefix_length));
  std::array<char, INET_ADDRSTRLEN> text{};
  return ::inet_ntop(AF_INET, &value, text.data(), text.size());
}

std::string normal_address(const std::string& address) {
  const std::string bare = address.substr(0, address.find('%'));
  in6_addr value{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_pton(AF_INET6, bare.c_str(), &value) == 1 ? ::inet_ntop(AF_INET6, &value, text.data(), text.size())
                                                          : bare;
}

}  // namespace hapair::cli
