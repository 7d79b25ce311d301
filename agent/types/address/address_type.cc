// The type `address`, and Debian's agents for service addresses.
#include <arpa/inet.h>
#include <net/if.h>
#include <sys/socket.h>
#include <array>
#include "agent/types/config_words.h"
#include "agent/types/resource_type.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {
namespace {

// Appends the interface to a link-local address, which is unique only on that interface.
std::string canonical_address(const std::string& text, const std::string& interface) {
  std::string plain = text.substr(0, text.find_first_of("/%"));
  const int family = plain.contains(':') ? AF_INET6 : AF_INET;
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> canonical{};
  if (::inet_pton(family, plain.c_str(), &bytes) != 1) return plain;
  const std::string address = ::inet_ntop(family, &bytes, canonical.data(), canonical.size());
  return address.starts_with("fe80:") ? address + "%" + interface : address;
}

// The parameters have the names that IPaddr2 uses.
void check_address(ccm::ConfigObject& object, const ResourceConfig& resource) {
  const auto refuse = [&object](const std::string& name, const std::string& value, const std::string& allowed) {
    object.problems().add(object.path("parameters") + "." + name, value.empty() ? "nothing" : in_quotes(value),
                          allowed);
  };
  const std::string ip = resource.parameter("ip");
  const int family = ip.contains('%') || ip == "0.0.0.0" || ip == "::" ? AF_UNSPEC : ccm::family_of(ip);
  if (family == AF_UNSPEC)
    refuse("ip", ip, "an IPv4 or IPv6 address; the prefix length goes in cidr_netmask, and the interface in nic");
  const int longest = family == AF_INET ? 32 : 128;
  for (const auto& [name, value] : resource.parameters) {
    if (name == "cidr_netmask") {
      if (const int length = parse_number<int>(value).value_or(0); length < 1 || length > longest)
        refuse(name, value, "a prefix length from 1 to " + std::to_string(longest));
    } else if (name == "nic") {
      if (value.size() >= IF_NAMESIZE || !letters_and(value, "._-") || value.starts_with('-'))
        refuse(name, value, "the name of a network interface");
    } else if (name == "netns") {
      constexpr std::size_t kLongestName = 64;
      if (value.size() > kLongestName || !letters_and(value, "._-") || value.find_first_of(".-") == 0)
        refuse(name, value, "the name of a network namespace");
    } else if (name == "gateway") {
      if (value.contains('%') || ccm::family_of(value) != family || value == ip)
        refuse(name, value, "the address of a router on the same network as ip");
    } else if (name == "create_netns") {
      if (value != "true" && value != "false") refuse(name, value, "true or false");
    } else if (name != "ip") {
      object.problems().add_sentence(
          object.path("parameters") + "." + name,
          "unknown parameter; allowed here: ip, cidr_netmask, nic, netns, gateway, create_netns");
    }
  }
}

class Address final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    const std::string address =
        canonical_address(resource.parameter(traits.address_parameter), resource.parameter("nic"));
    const std::string netns = resource.kind == ResourceKind::address ? resource.parameter("netns") : "";
    return {{Usage::Kind::address, address},
            {Usage::Kind::network_namespace, netns.empty() ? "" : netns + "/" + address}};
  }
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  Lines early_modules(const ResourceConfig& resource) const override {
    return resource.parameter("netns").empty() ? Lines() : Lines{"ipvlan", "veth"};
  }
  void check_parameters(const ResourceConfig& resource, ccm::ConfigObject& object) const override {
    if (resource.kind == ResourceKind::address) check_address(object, resource);
  }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    const bool checked = resource.kind == ResourceKind::address || resource.agent == "IPaddr2";
    return checked && !resource.parameter("ip").empty()
               ? Usages{{Usage::Kind::name, "address " + resource.parameter("ip")}}
               : Usages();
  }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    if (resource.kind != ResourceKind::address || follows_unknown_work(rehearsal.pool, resource)) return;
    if (const std::string problem = rehearsal.address_problem(resource); !problem.empty()) rehearsal.refuse(problem);
  }
};

}  // namespace

Types address_types() {
  static const Address kOwn({.name = "address:",
                             .live_parameters = {"gateway"},
                             .address_parameter = "ip",
                             .creates_storage = false,
                             .fits_gate = true});
  static const Address kIpAddr2(
      {.name = "IPaddr2", .address_parameter = "ip", .creates_storage = false, .validates = true});
  static const Address kIpAddr({.name = "IPaddr", .address_parameter = "ip", .creates_storage = false});
  static const Address kIpv6Addr({.name = "IPv6addr", .address_parameter = "ipv6addr", .creates_storage = false});
  static const PlainType kPortBlock({.name = "portblock", .creates_storage = false, .validates = true},
                                    PlainType::Runs::in_processes, {});
  return {&kOwn, &kIpAddr2, &kIpAddr, &kIpv6Addr, &kPortBlock};
}

}  // namespace hapair::agent
