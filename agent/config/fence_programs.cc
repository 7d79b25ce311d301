#include "agent/config/fence_programs.h"

#include <arpa/inet.h>
#include <fmt/core.h>
#include <netdb.h>
#include <strings.h>

#include <algorithm>
#include <array>
#include <utility>

#include "agent/config/fence_config.h"
#include "agent/config/named_files.h"
#include "agent/types/config_words.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

// Agents of the fence-agents package that only block a switch port, and those that control a virtual machine.
constexpr std::array<std::string_view, 4> kBlockAccess{"fence_brocade", "fence_cisco_mds", "fence_sanbox2",
                                                       "fence_ifmib"};
constexpr auto kHypervisors = std::to_array<std::string_view>(
    {"fence_aliyun", "fence_aws",    "fence_azure_arm",   "fence_compute",     "fence_docker",
     "fence_ecloud", "fence_gce",    "fence_ibm_powervs", "fence_ibm_vpc",     "fence_kubevirt",
     "fence_ldom",   "fence_lpar",   "fence_nutanix_ahv", "fence_openstack",   "fence_ovirt",
     "fence_pve",    "fence_rhevm",  "fence_skalar",      "fence_vbox",        "fence_virsh",
     "fence_virt",   "fence_vmware", "fence_vmware_rest", "fence_vmware_soap", "fence_vmware_vcloud",
     "fence_xenapi", "fence_xvm",    "fence_zvm",         "fence_zvmip"});

void check_fence_options(ConfigObject& device, const ParameterList& options, const ccm::PairConfig& pair) {
  for (const auto& [name, value] : options) {
    const std::string where = device.path("options") + "." + name;
    if (name == "action" || name == "option") {
      device.problems().add_sentence(where, "hapair sets this option itself; use the device's \"action\" key");
    }
    const bool names_target = name == "plug" || name == "port" || name == "nodename";
    if (names_target && !pair.node.empty() && value == pair.node.view()) {
      device.problems().add(where,
                            in_quotes(value) + ", which is this node, so the device would power off the survivor",
                            "the partner's plug; each node's devices fence its partner");
    }
    if (!letters_and(name, "_-"))
      device.problems().add(where, "the name " + in_quotes(name), "letters, digits, '_', '-'");
    if (value.find_first_of(std::string_view("\n\r\0", 3)) != std::string::npos) {
      device.problems().add(where, "a value with several lines",
                            "one line, because agents read their options line by line");
    }
  }
}

std::string address_text(int family, const void* address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, address, text.data(), text.size()) != nullptr ? text.data() : "";
}

// DNS is not asked, because a name server that is down would stall hapaird.
std::optional<std::string> address_in_hosts_file(const std::string& name) {
  constexpr std::size_t kLineBytes = 4096;
  std::array<char, kLineBytes> buffer{};
  hostent entry{};
  hostent* host = nullptr;
  int error = 0;
  std::optional<std::string> address;
  ::sethostent(0);  // NOLINT(concurrency-mt-unsafe): only one thread reads the configuration
  while (!address && ::gethostent_r(&entry, buffer.data(), buffer.size(), &host, &error) == 0 && host != nullptr) {
    bool named = ::strcasecmp(host->h_name, name.c_str()) == 0;
    for (char** alias = host->h_aliases; *alias != nullptr; ++alias) named |= ::strcasecmp(*alias, name.c_str()) == 0;
    if (named) address = address_text(host->h_addrtype, *host->h_addr_list);
  }
  ::endhostent();  // NOLINT(concurrency-mt-unsafe): likewise
  return address;
}

std::string comparable_address(std::string host) {
  in6_addr binary{};
  for (const int family : {AF_INET, AF_INET6}) {
    if (::inet_pton(family, host.c_str(), &binary) == 1) return address_text(family, &binary);
  }
  host = in_lower_case(host);
  return address_in_hosts_file(host).value_or(host);
}

}  // namespace

void read_switch_options(ConfigObject& object, const ccm::PairConfig& pair, FenceDeviceConfig& device) {
  static constexpr std::array<std::string_view, 3> kActions{"off", "reboot", "cycle"};
  device.options = object.text_map("options");
  check_fence_options(object, device.options, pair);
  for (const char* name : {"ipaddr", "ip"}) {
    if (const auto host = fence_option(device, name)) device.address = comparable_address(std::string(*host));
  }
  // Any other device would give a node that is still running its disks back.
  const StatusMeaning proof = proof_of_agent(std::string_view(device.program).substr(device.program.rfind('/') + 1));
  const bool switches = proof == StatusMeaning::power || proof == StatusMeaning::machine;
  device.action =
      object.choice<FenceAction>("action", kActions, switches ? std::nullopt : std::optional(FenceAction::off));
}

std::string address_and_outlet(const FenceDeviceConfig& device) {
  constexpr std::string_view kIpmiPort = "623";
  std::string target = device.address;
  if (target.empty()) return {};
  for (const char* name : {"ipport", "plug", "port", "uuid", "target", "systems_uri", "nodename"}) {
    const auto value = fence_option(device, name);
    if (value && (name != std::string_view("ipport") || *value != kIpmiPort)) target += " " + *value;
  }
  return target;
}

bool is_bmc_agent(const FenceDeviceConfig& device) {
  return fence_option(device, "port_as_ip") || fence_option(device, "port-as-ip") ||
         std::ranges::any_of(std::array{"ipmi", "redfish", "ilo", "drac"},
                             [&device](const char* word) { return device.program.contains(word); });
}

ProcessSpec plain_fence_call(const FenceDeviceConfig& device, std::string program, std::string_view action) {
  std::vector scripts = scripts_of(device);
  scripts.push_back(program);
  return {.argv = {std::move(program)},
          .environment = usual_environment(),
          .input = "",
          .timeout = device.timeout,
          .what = fmt::format("fence by {}: {}", device.name, action),
          .scripts = std::move(scripts)};
}

ProcessSpec fence_agent_call(const FenceDeviceConfig& device, std::string_view action) {
  ProcessSpec spec = plain_fence_call(device, device.program, action);
  spec.input = fmt::format("action={}\n", action);
  if (action == "metadata") {
    spec.argv.insert(spec.argv.end(), {"-o", "metadata"});
    return spec;
  }
  spec.argv.insert(spec.argv.end(), device.arguments.begin(), device.arguments.end());
  for (const auto& [name, value] : device.options) {
    // hapair waits for the delay itself, so that it counts in the turns and can be cancelled.
    if (name != "delay") spec.input += fmt::format("{}={}\n", name, value);
  }
  return spec;
}

PowerState fence_agent_state(const ProcessResult& status) {
  if (status.code == 0) return PowerState::on;
  return status.code == 2 ? PowerState::off : PowerState::unknown;
}

StatusMeaning proof_of_agent(std::string_view name) {
  if (name == "fence_scsi" || name == "fence_mpath") return StatusMeaning::unusable;  // they need unfencing
  if (std::ranges::count(kBlockAccess, name) != 0) return StatusMeaning::access;
  if (std::ranges::count(kHypervisors, name) != 0) return StatusMeaning::machine;
  return name == "fence_sbd" ? StatusMeaning::message : StatusMeaning::power;
}

}  // namespace hapair::agent
