// The IP address and port of one end of a rail.
#pragma once

#include <net/if.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <expected>
#include <string>

namespace hapair::ccm {

class Endpoint {
 public:
  // `address` is numeric IPv4, or IPv6 with an optional zone.
  static std::expected<Endpoint, std::string> make(const std::string& address, std::uint16_t port);

  [[nodiscard]] const sockaddr* address() const;
  [[nodiscard]] socklen_t length() const { return length_; }
  [[nodiscard]] int family() const { return storage_.ss_family; }
  // Compares the addresses and ignores the ports.
  [[nodiscard]] bool same_host(const sockaddr_storage& other) const;
  [[nodiscard]] bool loopback() const;  // IPv4 only

 private:
  mutable sockaddr_storage storage_{};
  std::array<char, IF_NAMESIZE> zone_{};
  socklen_t length_ = 0;
};

}  // namespace hapair::ccm
