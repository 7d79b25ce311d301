#include "agent/tools/cli/setup/network_managers.h"

#include <fmt/core.h>
#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>
#include <vector>
#include "agent/base/os/folders.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

struct IfupdownStanza {
  std::string file;
  std::string method;  // empty if ifupdown does not configure the interface
};

// Follows "source" and "source-directory" lines, as interfaces(5) describes them.
IfupdownStanza find_stanza(const std::filesystem::path& root, const std::string& interface, const std::string& family) {
  constexpr std::size_t kMostFiles = 1000;  // files may include each other
  std::vector<std::filesystem::path> files{root / "etc/network/interfaces"};
  for (std::size_t i = 0; i < std::min(files.size(), kMostFiles); ++i) {
    const std::filesystem::path file = files[i];
    std::ifstream stream(file);
    for (std::string line; std::getline(stream, line);) {
      std::istringstream in(line);
      const std::vector<std::string> words{std::istream_iterator<std::string>(in), {}};
      if (words.size() >= 4 && words[0] == "iface" && words[1] == interface && words[2] == family)
        return {"/" + file.lexically_relative(root).string(), words[3]};
      if (words.size() < 2 || (words[0] != "source" && words[0] != "source-directory")) continue;
      const std::filesystem::path named =
          words[1].starts_with('/') ? root / words[1].substr(1) : file.parent_path() / words[1];
      std::ranges::move(paths_matching(words[0] == "source" ? named : named / "*"), std::back_inserter(files));
    }
  }
  return {};
}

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

std::string change_for_early_boot(const std::filesystem::path& root, const std::string& interface,
                                  const std::string& address) {
  const std::string family = address.contains(':') ? "inet6" : "inet";
  const IfupdownStanza stanza = find_stanza(root, interface, family);
  // The method "static" runs "ip addr add", which fails for an address that exists.
  if (stanza.method == "static") {
    return fmt::format(
        "in {0}, change \"iface {1} {2} static\" to \"iface {1} {2} manual\", and replace its address and "
        "netmask lines by \"up ip address replace {3} dev {1}\"; write a gateway as \"up ip route replace "
        "default via GATEWAY\"",
        stanza.file, interface, family, address);
  }
  if (!stanza.method.empty() || !network_manager_needs_setting(root, interface)) return {};
  return fmt::format(
      "create /etc/NetworkManager/conf.d/hapair-{0}.conf with the three lines \"[device-hapair-{0}]\", "
      "\"match-device=interface-name:{0}\" and \"keep-configuration=no\"",
      interface);
}

CheckFindings check_network_managers(const agent::AgentConfig& config) {
  CheckFindings found;
  const auto addresses = own_addresses();
  for (std::size_t i = 0; i < config.pair.rails.size(); ++i) {
    const ccm::RailConfig& rail = config.pair.rails[i];
    const auto interface = addresses.find(normal_address(rail.address));
    if (!rail.early_boot || interface == addresses.end()) continue;
    const std::string change = change_for_early_boot(
        "/", interface->second, fmt::format("{}/{}", rail.address, rail.early_boot->prefix_length));
    if (change.empty()) continue;
    found.warnings.push_back(config.source.remark(
        fmt::format("ccm.rails[{}].early_boot", i),
        fmt::format("the system cannot set up {} after the initramfs has done so; {}", interface->second, change)));
  }
  return found;
}

}  // namespace hapair::cli
