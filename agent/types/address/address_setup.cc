#include "agent/types/address/address_setup.h"

#include <fmt/core.h>
#include <sys/socket.h>
#include <algorithm>
#include <cstdlib>
#include "agent/base/os/text.h"
#include "agent/types/address/address_record.h"
#include "agent/types/resource_type.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

std::string service_address_problem(const ccm::PairConfig& pair, const ResourceConfig& resource) {
  const std::string given = resource.parameter("ip");
  const std::string address = normal_address(given);
  // An agent may resolve a host name.
  if (const std::string bare = given.substr(0, given.find_first_of("/%"));
      !bare.empty() && (bare.contains(':') || bare.find_first_not_of("0123456789.") == std::string::npos) &&
      ccm::family_of(bare) == AF_UNSPEC)
    return not_allowed(given, "an IPv4 or IPv6 address");
  if (const int first = std::atoi(address.c_str());
      address.contains(':') ? address == "::1" || (address.starts_with("ff") && address.find(':') == 4)
                            : first == 127 || first >= 224)
    return address + " is a loopback, multicast or reserved address; choose one on the clients' network";
  for (const bool of_partner : {false, true}) {
    if (addresses_on_links(pair, of_partner).contains(address))
      return fmt::format("{} is the link address of {}; a pool needs an address of its own", address,
                         (of_partner ? pair.partner : pair.node).view());
  }
  const int length = parse_number<int>(resource.parameter("cidr_netmask")).value_or(0);
  const int family = ccm::family_of(address);
  if (length == 0 || family == AF_UNSPEC || length >= (family == AF_INET ? 31 : 127)) return {};
  const std::string subnet = subnet_of(address, length);
  const bool broadcast = family == AF_INET && address == broadcast_of(address, length);
  if (!broadcast && !subnet.starts_with(address + "/")) return {};
  return fmt::format("{} is the {} address of {}; choose a host address", address, broadcast ? "broadcast" : "network",
                     subnet);
}

std::string own_address_problem(const ccm::PairConfig& pair, const ResourceConfig& resource, std::string_view key) {
  const std::string interface = agent::interface_with_own_address(pair.run_dir, resource);
  if (interface.empty()) return {};
  return fmt::format(
      "{} is {}'s own address on {}, so it cannot move with a pool; choose another, or take it off that node and out "
      "of its network settings",
      resource.parameter(key), pair.node.view(), interface);
}

std::string gateway_problem(const ResourceConfig& resource) {
  const std::string gateway = normal_address(resource.parameter("gateway"));
  const int length = std::atoi(resource.parameter("cidr_netmask").c_str());
  if (gateway.empty() || gateway.starts_with("fe80:") || length == 0) return {};
  const std::string subnet = subnet_of(resource.parameter("ip"), length);
  return subnet_of(gateway, length) == subnet ? "" : not_allowed(gateway, "a router in " + subnet);
}

class AddressSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    const bool own = resource.kind == agent::ResourceKind::address;
    const std::string key(agent::type_of(resource).traits.address_parameter);
    std::string problem = own || resource.is("IPaddr2") ? service_address_problem(review.pair, resource) : "";
    if (problem.empty() && !key.empty()) problem = own_address_problem(review.pair, resource, key);
    review.problem(key, problem);
    if (const std::string address = normal_address(resource.parameter("ip"));
        own && review.first_user("address " + review.pool->name.text() + " " + address, resource.name) != resource.name)
      review.problem("ip", address + " is given twice");
    if (own) review.problem("gateway", gateway_problem(resource));
  }

  // A service adds its addresses itself.
  void add_resources(Recipe& recipe) const override {
    if (recipe.pool.service.empty()) add_addresses(recipe);
  }
};

}  // namespace

void add_address(Recipe& recipe, std::size_t index, const std::string& after, const std::string& netns,
                 bool creates_netns) {
  const PlannedAddress& address = recipe.pool.addresses[index];
  recipe.add(numbered("ip", index), "address",
             {{"ip", in_json(address.ip)},
              {"cidr_netmask", address.prefix_length},
              {"gateway", in_json(address.gateway)},
              {"netns", in_json(netns)},
              {"create_netns", creates_netns ? "true" : ""}},
             index == 0 ? "" : after);
}

void add_addresses(Recipe& recipe, const std::string& after, const std::string& netns, bool creates_netns) {
  for (std::size_t i = 0; i < recipe.pool.addresses.size(); ++i) add_address(recipe, i, after, netns, creates_netns);
}

std::set<std::string> addresses_on_links(const ccm::PairConfig& pair, bool of_partner) {
  std::set<std::string> addresses;
  const auto add = [&](const auto& link) {
    if (!link.address.empty()) addresses.insert(normal_address(of_partner ? link.partner_address : link.address));
  };
  std::ranges::for_each(pair.rails, add);
  std::ranges::for_each(pair.networks, add);
  return addresses;
}

const TypeSetup& address_setup() {
  static const AddressSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
