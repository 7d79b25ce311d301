#include "agent/tools/cli/setup/early_boot_survey.h"

#include <fmt/core.h>

#include <array>
#include <cstdlib>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/base/os/folders.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/fd.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// The RDMA driver that goes with a network driver.
constexpr std::array<std::pair<std::string_view, std::string_view>, 10> kRdmaDrivers{{{"be2net", "ocrdma"},
                                                                                      {"bnxt_en", "bnxt_re"},
                                                                                      {"cxgb4", "iw_cxgb4"},
                                                                                      {"hns3", "hns_roce_hw_v2"},
                                                                                      {"i40e", "irdma"},
                                                                                      {"ice", "irdma"},
                                                                                      {"mlx4_core", "mlx4_ib"},
                                                                                      {"mlx5_core", "mlx5_ib"},
                                                                                      {"qede", "qedr"},
                                                                                      {"vmxnet3", "vmw_pvrdma"}}};

// The number after `label` in a file, in any base that C accepts; 0 if there is none.
std::uint32_t number_after(const std::filesystem::path& file, std::string_view label) {
  const std::string text = value_in(file);
  const std::size_t at = text.find(label);
  if (at == std::string::npos) return 0;
  return static_cast<std::uint32_t>(std::strtoul(text.c_str() + at + label.size(), nullptr, 0));
}

// The loadable drivers of the device and of the buses above it, outermost first.
std::vector<std::string> drivers_of(const std::filesystem::path& device) {
  std::vector<std::string> drivers;
  std::error_code ignored;
  std::filesystem::path above;
  for (const std::filesystem::path& part : std::filesystem::canonical(device, ignored)) {
    above /= part;
    const std::filesystem::path module = above / "driver/module";
    if (std::filesystem::exists(module / "initstate", ignored))
      drivers.push_back(std::filesystem::read_symlink(module, ignored).filename());
  }
  return drivers;
}

void add_rdma_driver(const std::filesystem::path& rdma_device, ccm::EarlyBootConfig& config) {
  // Only soft-RoCE has a parent, and only soft-iWARP is an RNIC without firmware. node_desc cannot identify them,
  // because rdma-ndd overwrites it.
  if (!value_in(rdma_device / "parent").empty()) config.soft_rdma = "rxe";
  if (value_in(rdma_device / "node_type").ends_with("RNIC") && value_in(rdma_device / "fw_ver").empty())
    config.soft_rdma = "siw";
  if (!config.soft_rdma.empty() || config.modules.empty()) return;
  const std::string driver = config.modules.back();
  for (const auto& [network, rdma] : kRdmaDrivers) {
    if (network == driver) config.modules.emplace_back(rdma);
  }
}

}  // namespace

std::string port_of(const std::filesystem::path& root, const std::string& interface) {
  const std::filesystem::path folder = root / "sys/class/net" / interface;
  if (std::string parent = value_in(folder / "parent"); !parent.empty()) return parent;
  if (!read_file(folder / "uevent", 4096).value_or("").contains("DEVTYPE=vlan")) return interface;
  constexpr std::string_view kLower = "lower_";
  for (const std::string& name : names_in(folder)) {
    if (name.starts_with(kLower)) return name.substr(kLower.size());
  }
  return interface;
}

std::expected<ccm::EarlyBootConfig, std::string> survey_early_boot(const std::filesystem::path& root,
                                                                   const std::string& interface,
                                                                   std::uint8_t prefix_length,
                                                                   const std::string& rdma_device) {
  const std::string port = port_of(root, interface);
  const std::filesystem::path net = root / "sys/class/net";
  std::error_code ignored;
  if (std::filesystem::exists(net / port / "bonding", ignored)) return std::unexpected(port + " is a bond");
  if (!std::filesystem::exists(net / port / "device", ignored))
    return std::unexpected(port + " is a virtual interface");
  ccm::EarlyBootConfig config{.interface = "mac:" + value_in(net / port / "address"),
                              .prefix_length = prefix_length,
                              .modules = drivers_of(net / port / "device"),
                              .name = port,
                              .mtu = number_after(net / interface / "mtu", "")};
  const bool ipoib = std::filesystem::exists(net / port / "pkey", ignored);
  if (port != interface) {
    config.child_name = interface;
    if (ipoib) config.pkey = static_cast<std::uint16_t>(number_after(net / interface / "pkey", ""));
    if (!ipoib) config.vlan = static_cast<std::uint16_t>(number_after(root / "proc/net/vlan" / interface, "VID:"));
    if (config.pkey == 0 && config.vlan == 0) return std::unexpected("the ID of " + interface + " cannot be read");
  }
  const bool mlx4_ethernet = !ipoib && !config.modules.empty() && config.modules.back() == "mlx4_core";
  if (!rdma_device.empty()) add_rdma_driver(root / "sys/class/infiniband" / rdma_device, config);
  if (mlx4_ethernet) config.modules.emplace_back("mlx4_en");
  return config;
}

std::string early_boot_json(const ccm::EarlyBootConfig& config, bool verbs) {
  std::string text = fmt::format(R"({{"interface": {}, "name": {}, "prefix_length": {}, "mtu": {})",
                                 in_json(config.interface), in_json(config.name), config.prefix_length, config.mtu);
  if (config.vlan != 0) text += fmt::format(R"(, "vlan": {})", config.vlan);
  if (config.pkey != 0) text += fmt::format(R"(, "pkey": "0x{}")", ccm::pkey_digits(config.pkey));
  if (!config.child_name.empty()) text += R"(, "child_name": )" + in_json(config.child_name);
  if (verbs && !config.soft_rdma.empty()) text += R"(, "soft_rdma": )" + in_json(config.soft_rdma);
  std::string modules;
  for (const std::string& module : config.modules) append_item(modules, in_json(module));
  return text + R"(, "modules": [)" + modules + "]}";
}

}  // namespace hapair::cli
