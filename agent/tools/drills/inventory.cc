#include "agent/tools/drills/inventory.h"

#include <fmt/core.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>
#include <utility>

#include "agent/base/os/folders.h"
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/config/fence_type.h"
#include "agent/config/own_bmc.h"
#include "agent/storage/disk_model.h"
#include "agent/types/address/interface_poll.h"
#include "ccm/version/version.h"

namespace hapair::drills {
namespace {

std::string or_unknown(const std::string& value) { return value.empty() ? "unknown" : value; }
std::string dmi(const char* name) { return or_unknown(value_in(std::string("/sys/class/dmi/id/") + name)); }

std::string own_bmc_model() {
  std::istringstream lines(agent::run_to_end(agent::own_bmc_call("/usr/bin/ipmitool", {"mc", "info"})).out);
  std::map<std::string, std::string> values;
  for (std::string value; std::getline(lines, value);) {
    const std::size_t colon = value.find(" : ");
    if (colon == std::string::npos) continue;
    values[value.substr(0, value.find_last_not_of(' ', colon) + 1)] = value.substr(colon + 3);
  }
  if (values.empty()) return "unknown: ipmitool cannot read it on this node";
  return fmt::format("{}, product {}, firmware {}, IPMI {}", values["Manufacturer Name"], values["Product ID"],
                     values["Firmware Revision"], values["IPMI Version"]);
}

std::string adapter_with(const std::string& address) {
  const auto interfaces = agent::read_interfaces().value_or(std::vector<agent::Interface>());
  const agent::Interface* interface = agent::holder_of(agent::parse_address(address), interfaces);
  if (interface == nullptr) return "no interface";
  ethtool_drvinfo driver{};
  driver.cmd = ETHTOOL_GDRVINFO;
  ifreq request{};
  interface->name.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_data = reinterpret_cast<char*>(&driver);
  const Fd probe(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  std::ignore = ::ioctl(probe.get(), SIOCETHTOOL, &request);
  const std::string folder = "/sys/class/net/" + interface->name;
  const long speed = std::strtol(value_in(folder + "/speed").c_str(), nullptr, 10);
  return fmt::format("{}, device {}:{}, firmware {}{}", or_unknown(driver.driver),
                     or_unknown(value_in(folder + "/device/vendor")), or_unknown(value_in(folder + "/device/device")),
                     or_unknown(driver.fw_version), speed > 0 ? fmt::format(", {} Mb/s", speed) : "");
}

std::string disk_models() {
  std::map<std::string, int> counts;
  for (const agent::BlockDevice& device : agent::BlockDevice::all()) {
    if (!device.whole_disk() && device.members().empty() && !model_of(device).empty()) ++counts[model_of(device)];
  }
  std::string text;
  for (const auto& [model, count] : counts) append_item(text, fmt::format("{} x {}", count, model), "; ");
  return or_unknown(text);
}

std::string watchdog_model(const std::string& device) {
  std::error_code ignored;
  const std::string name = std::filesystem::canonical(device, ignored).filename();
  const std::string folder = "/sys/class/watchdog/" + (name == "watchdog" ? "watchdog0" : name);
  return fmt::format("{}, firmware {}", or_unknown(value_in(folder + "/identity")),
                     or_unknown(value_in(folder + "/fw_version")));
}

}  // namespace

cli::Json inventory_of(const agent::AgentConfig& config) {
  cli::Json all = cli::Json::object();
  const auto add = [&all](const std::string& device, const std::string& text) {
    all[device] = agent::printable_line(text, 2000);
  };
  add("server", fmt::format("{} {}, firmware {} of {}", dmi("sys_vendor"), dmi("product_name"), dmi("bios_version"),
                            dmi("bios_date")));
  add("software", fmt::format("hapair {}, Linux {}, Debian {}", version(), value_in("/proc/sys/kernel/osrelease"),
                              or_unknown(value_in("/etc/debian_version"))));
  add("BMC", own_bmc_model());
  for (const agent::FenceDeviceConfig& device : config.fencing.devices) {
    if (agent::switches_power(device))
      add("fence device " + device.name, std::filesystem::path(device.program).filename());
  }
  if (config.pair.watchdog) add("watchdog", watchdog_model(config.pair.watchdog->device));
  for (const ccm::RailConfig& rail : config.pair.rails)
    add("rail " + rail.name.text(),
        fmt::format("{} on {}", ccm::kFabrics.at(std::to_underlying(rail.fabric)), adapter_with(rail.address)));
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    const auto disk = agent::BlockDevice::at(network.device);
    add(network.title(),
        network.device.empty() ? adapter_with(network.address) : or_unknown(disk ? model_of(*disk) : ""));
  }
  add("disks", disk_models());
  return all;
}

}  // namespace hapair::drills
