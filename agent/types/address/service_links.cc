#include "agent/types/address/service_links.h"

#include <arpa/inet.h>

#include <algorithm>
#include <utility>

#include "agent/types/resource_type.h"

namespace hapair::agent {

bool contains(const Subnet& subnet, const AddressBytes& address) {
  if (subnet.network.size() != address.size()) return false;
  for (std::size_t i = 0; i < address.size(); ++i) {
    if ((address[i] & subnet.mask[i]) != subnet.network[i]) return false;
  }
  return true;
}

AddressBytes parse_address(const std::string& text) {
  AddressBytes bytes(sizeof(in6_addr));
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) return bytes;
  bytes.resize(::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1 ? sizeof(in_addr) : 0);
  return bytes;
}

const Interface* holder_of(const AddressBytes& address, const std::vector<Interface>& interfaces) {
  for (const Interface& interface : interfaces) {
    if (std::ranges::any_of(interface.addresses, [&address](const auto& each) { return each.first == address; }))
      return &interface;
  }
  return nullptr;
}

std::pair<const Interface*, const Subnet*> subnet_of(const AddressBytes& address,
                                                     const std::vector<Interface>& interfaces) {
  std::pair<const Interface*, const Subnet*> best{};
  AddressBytes best_mask;
  for (const Interface& interface : interfaces) {
    for (const Subnet& subnet : interface.subnets) {
      if (!contains(subnet, address) || subnet.mask < best_mask || (subnet.mask == best_mask && !interface.has_link))
        continue;
      best = {&interface, &subnet};
      best_mask = subnet.mask;
    }
  }
  return best;
}

ServiceLinks::ServiceLinks(const PoolConfig& pool) {
  for (const ResourceConfig& resource : pool.resources) {
    const std::string_view parameter = type_of(resource).traits.address_parameter;
    if (parameter.empty() || !resource.builtin_check) continue;
    const std::string nic = resource.parameter("nic");  // may end in ":label"
    const std::string address = resource.parameter(parameter);
    addresses_.push_back({parse_address(address), !nic.empty(), nic.substr(0, nic.find(':')), resource.name, address});
  }
}

std::set<std::string> ServiceLinks::down(const std::vector<Interface>& interfaces) {
  std::set<std::string> names;
  for (Address& address : addresses_) {
    const Interface* found = address.configured ? nullptr : subnet_of(address.bytes, interfaces).first;
    if (found != nullptr) address.interface = found->name;
    const auto interface = std::ranges::find(interfaces, address.interface, &Interface::name);
    const bool has_link = interface != interfaces.end() && interface->has_link;
    // With DHCP, the subnet returns later than the link, and the address cannot start until then.
    const bool awaits_subnet = address.down && !address.configured && found == nullptr;
    address.down = !address.bytes.empty() && (!has_link || awaits_subnet);
    if (address.down)
      names.insert(has_link || address.interface.empty() ? "the subnet of " + address.text : address.interface);
  }
  return names;
}

bool ServiceLinks::all_down() const { return !addresses_.empty() && std::ranges::all_of(addresses_, &Address::down); }

std::vector<std::string> ServiceLinks::vanished(const std::vector<Interface>& interfaces) {
  std::vector<std::string> resources;
  for (Address& address : addresses_) {
    const bool present = holder_of(address.bytes, interfaces) != nullptr;
    if (std::exchange(address.present, present) && !present) resources.push_back(address.resource);
  }
  return resources;
}

}  // namespace hapair::agent
