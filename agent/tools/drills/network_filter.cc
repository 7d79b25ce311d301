#include "agent/tools/drills/network_filter.h"

#include <fmt/core.h>

#include <string_view>

namespace hapair::drills {
namespace {

constexpr std::string_view kInChain = "type filter hook prerouting priority raw; policy accept;";
constexpr std::string_view kOutChain = "type filter hook output priority raw; policy accept;";

// Matches the packets of one rail or network.
struct Flow {
  std::string own;
  std::string partner;
  std::string_view protocol;
  std::string ports;
};

std::string_view family_of(const std::string& address) { return address.contains(':') ? "ip6" : "ip"; }

// With TCP, either end may have the port, because each node connects to the other. UDP heartbeats use the same port at
// both ends, so two rules would apply the loss twice.
std::string rules_of(const Flow& flow, bool incoming, std::string_view verdict) {
  const std::string& from = incoming ? flow.partner : flow.own;
  const std::string& to = incoming ? flow.own : flow.partner;
  std::string out;
  for (const std::string_view end : {"dport", "sport"}) {
    if (flow.protocol == "udp" && end == "sport") continue;
    out += fmt::format("    {0} saddr {1} {0} daddr {2} {3} {4} {{ {5} }} {6}\n", family_of(from), from, to,
                       flow.protocol, end, flow.ports, verdict);
  }
  return out;
}

}  // namespace

std::expected<std::string, std::string> filter_rules(const ccm::PairConfig& pair, Cut cut) {
  std::vector<Flow> flows;
  const bool rails = cut != Cut::first_network_in;
  const bool networks = cut != Cut::first_rail && cut != Cut::all_rails;
  for (const ccm::RailConfig& rail : pair.rails) {
    if (!rails) break;
    if (rail.fabric == ccm::FabricKind::verbs) {
      return std::unexpected(
          fmt::format("rail {} uses verbs, which bypasses the kernel's packet filter; add a program to drills.programs "
                      "that cuts it, for example at its switch port",
                      rail.name.view()));
    }
    if (rail.fabric == ccm::FabricKind::iwarp) {
      flows.push_back(
          {rail.address, rail.partner_address, "tcp", fmt::format("{}, {}", rail.service_port, rail.service_port + 1)});
    }
    if (cut == Cut::first_rail) break;
  }
  for (const ccm::NetworkConfig& network : pair.networks) {
    if (!networks) break;
    if (!network.device.empty()) continue;
    flows.push_back({network.address, network.partner_address, "udp", std::to_string(network.port)});
    if (cut == Cut::first_network_in) break;
  }
  if (flows.empty()) {
    if (networks) return std::unexpected(std::string("no heartbeat network is configured (ccm.networks)"));
    return std::string();
  }
  const std::string_view verdict = cut == Cut::some ? "numgen random mod 100 < 20 drop" : "drop";
  const bool outgoing = cut != Cut::first_network_in && cut != Cut::some;
  std::string in;
  std::string out;
  for (const Flow& flow : flows) {
    in += rules_of(flow, true, verdict);
    if (outgoing) out += rules_of(flow, false, verdict);
  }
  std::string table = fmt::format("table {} {{\n  chain in {{\n    {}\n{}  }}\n", kFilterTable, kInChain, in);
  if (outgoing) table += fmt::format("  chain out {{\n    {}\n{}  }}\n", kOutChain, out);
  return table + "}\n";
}

}  // namespace hapair::drills
