#include "agent/tools/cli/setup/network_managers.h"

#include <fmt/core.h>
#include <algorithm>
#include <fstream>
#include <vector>
#include "agent/base/os/folders.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

// By default, NetworkManager leaves a configured interface alone, and does not apply its profile's routes.
bool network_manager_needs_setting(const std::filesystem::path& root, const std::string& interface) {
  constexpr std::size_t kMostBytes = 1U << 20U;
  std::string index;
  std::ifstream(root / "sys/class/net" / interface / "ifindex") >> index;
  const std::string state = read_file(root / "run/NetworkManager/devices" / index, kMostBytes).value_or("");
  if (!state.contains("managed=true")) return false;
  std::vector<std::string> files = paths_matching(root / "etc/NetworkManager/conf.d/*.conf");
  files.push_back(root / "etc/NetworkManager/NetworkManager.conf");
  return std::ranges::none_of(files, [&interface](const std::filesystem::path& file) {
    std::string text = read_file(file, kMostBytes).value_or("");
    std::erase(text, ' ');
    return text.contains("keep-configuration=no") && (!text.contains("match-device") || text.contains(interface));
  });
}

}  // namespace

std::string change_for_early_boot(const std::filesystem::path& root, const std::string& interface) {
  if (!network_manager_needs_setting(root, interface)) return {};
  return fmt::format(R"(run: printf '[device-hapair-{0}]\nmatch-device=interface-name:{0}\nkeep-configuration=no\n' )"
                     ">/etc/NetworkManager/conf.d/hapair-{0}.conf",
                     interface);
}

CheckFindings check_network_managers(const agent::AgentConfig& config) {
  CheckFindings found;
  const auto addresses = own_addresses();
  for (std::size_t i = 0; i < config.pair.rails.size(); ++i) {
    const ccm::RailConfig& rail = config.pair.rails[i];
    const auto interface = addresses.find(normal_address(rail.address));
    if (!rail.early_boot || interface == addresses.end()) continue;
    const std::string change = change_for_early_boot("/", interface->second);
    if (change.empty()) continue;
    found.warnings.push_back(config.source.remark(
        fmt::format("ccm.rails[{}].early_boot", i),
        fmt::format("the system cannot set up {} after the initramfs has done so; {}", interface->second, change)));
  }
  return found;
}

}  // namespace hapair::cli
