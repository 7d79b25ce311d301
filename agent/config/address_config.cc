#include "agent/config/address_config.h"

#include <net/if.h>
#include <sys/socket.h>

#include <charconv>

#include "agent/config/config_words.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {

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
      int length = 0;
      const char* end = value.data() + value.size();
      if (std::from_chars(value.data(), end, length).ptr != end || length < 1 || length > longest)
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

}  // namespace hapair::agent
