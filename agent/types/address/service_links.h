// Finds the interfaces of a pool's service addresses, whether or not the pool runs here.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/types/pool_config.h"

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
  std::set<std::pair<AddressBytes, AddressBytes>> addresses{};  // with their masks
  std::vector<AddressBytes> in_order{};  // the addresses in the kernel's order, so primary ones come first
  bool operator==(const Interface&) const = default;
};

// Empty if the text is not an address.
AddressBytes parse_address(const std::string& text);
bool contains(const Subnet& subnet, const AddressBytes& address);
// The interface that has this address, or null.
const Interface* holder_of(const AddressBytes& address, const std::vector<Interface>& interfaces);
// The subnet with the longest prefix that contains the address, preferring an interface with a link. Null if none.
std::pair<const Interface*, const Subnet*> subnet_of(const AddressBytes& address,
                                                     const std::vector<Interface>& interfaces);

class ServiceLinks {
 public:
  explicit ServiceLinks(const PoolConfig& pool);

  // The pool's interfaces that are missing or have no link. For an address with no known interface, names its subnet.
  std::set<std::string> down(const std::vector<Interface>& interfaces);
  // True if every address was down at the last call of down().
  [[nodiscard]] bool all_down() const;
  [[nodiscard]] std::size_t size() const { return addresses_.size(); }
  // The resources whose addresses were on this node at the previous call, and are not now.
  std::vector<std::string> vanished(const std::vector<Interface>& interfaces);

 private:
  struct Address {
    AddressBytes bytes;
    bool configured = false;
    std::string interface;  // as configured, or else the last one that had the address's subnet
    std::string resource;
    std::string text;
    bool present = false;
    bool down = false;
  };

  std::vector<Address> addresses_;
};

}  // namespace hapair::agent
