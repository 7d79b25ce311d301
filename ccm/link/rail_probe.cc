#include "ccm/link/rail_probe.h"

#include <utility>
#include <vector>

#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/device_probe.h"

namespace hapair::ccm {
namespace {

using Facts = std::vector<std::pair<std::string, std::string>>;

std::string transport_of(const verbs::ProbedDevice& device) {
  if (device.capabilities.infiniband_link) return "InfiniBand";
  return std::string(device.software ? "soft-" : "") + (device.capabilities.iwarp ? "iWARP" : "RoCE");
}

Facts facts_of(const RailConfig& rail) {
  const auto device = verbs::probe_device(rail.address);
  if (!device) return {{"error", device.error()}};
  const verbs::Capabilities& can = device->capabilities;
  const char* const without_windows = can.windows_advertised ? "advertised-only" : "no";
  Facts facts{{"device", device->name},
              {"transport", transport_of(*device)},
              {"firmware", device->firmware},
              {"port", device->port_active ? "active" : "down"},
              {"memory_windows", can.windows ? "yes" : without_windows},
              {"read_depth", std::to_string(can.reads)}};
  if (!can.iwarp || device->software) return facts;
  for (const int port : {int{rail.service_port}, rail.service_port + 1}) {
    const auto local = Endpoint::make(rail.address, static_cast<std::uint16_t>(port));
    if (local && !verbs::reserve_tcp_port(*local).valid()) facts.emplace_back("tcp_port_taken", std::to_string(port));
  }
  return facts;
}

}  // namespace

std::string probe_rails(const PairConfig& config) {
  std::string lines;
  for (const RailConfig& rail : config.rails) {
    if (rail.fabric != FabricKind::verbs) continue;
    for (const auto& [key, value] : facts_of(rail)) {
      lines.append(rail.name.text()).append(" ").append(key).append(" ").append(value).append("\n");
    }
  }
  return lines;
}

}  // namespace hapair::ccm
