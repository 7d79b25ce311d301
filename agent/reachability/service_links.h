// Finds the interfaces of a pool's service addresses, whether or not the pool runs here.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "agent/config/pool_config.h"

namespace hapair::agent {

using AddressBytes = std::vector<std::uint8_t>;  // 4 or 16

struct Subnet {
  AddressBytes network;
  AddressBytes mask;
  auto operator<=>(const Subnet&) const = default;
};

struct Interface {
  std::string name;
  bool has_link = false;
  std::set<Subnet> subnets{};
  bool operator==(const Interface&) const = default;
};

class ServiceLinks {
 public:
  explicit ServiceLinks(const PoolConfig& pool);

  // The pool's interfaces that are missing or have no link. An address without a known interface does not count.
  std::set<std::string> down(const std::vector<Interface>& interfaces);

 private:
  struct Address {
    AddressBytes bytes;
    bool configured = false;
    std::string interface;  // or the last one that had its subnet, which it may lose with its link
  };

  std::vector<Address> addresses_;
};

}  // namespace hapair::agent
