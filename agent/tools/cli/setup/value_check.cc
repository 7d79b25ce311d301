#include "agent/tools/cli/setup/value_check.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <functional>
#include <set>
#include "agent/base/os/text.h"
#include "agent/config/fence_config.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/types/address/address_setup.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kLargestPasswordBytes = 4096;

bool is_plain_password(const std::string& text) {
  return !trimmed(text.substr(0, text.find('\n'))).empty() && !text.contains('\0') && !text.starts_with("\xef\xbb\xbf");
}

bool is_missing_file(const std::string& path) { return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT; }

}  // namespace

std::vector<std::string> missing_password_files(const agent::AgentConfig& config) {
  std::vector<std::string> files = password_files(config);
  std::erase_if(files, std::not_fn(is_missing_file));
  return files;
}

CheckFindings check_fence_options(const agent::AgentConfig& config, const std::vector<std::string>& expected) {
  CheckFindings found;
  for (const agent::FenceDeviceConfig& device : config.fencing.devices) {
    const auto refuse = [&](const char* option, const std::string& text) {
      found.problems.push_back(
          config.source.remark(fmt::format("fencing.devices[{}].options.{}", device.position, option), text));
    };
    if (agent::fence_option(device, "ip").value_or("").find_first_of("/ ") != std::string::npos)
      refuse("ip", "write only the address or host name, such as 10.0.0.12, without https:// or a prefix length");
    const auto file = agent::fence_option(device, "password_file");
    if (const auto text = read_file(file.value_or(""), kLargestPasswordBytes); text && !is_plain_password(*text))
      refuse("password_file", *file + " must have the password in its first line, in UTF-8 without a byte order mark");
    if (!file || !is_missing_file(*file) || std::ranges::count(expected, *file) > 0) continue;
    refuse("password_file", *file + " does not exist; create it with the password and mode 0600");
  }
  return found;
}

std::vector<std::string> link_addresses(const agent::AgentConfig& config) {
  const std::set<std::string> addresses = addresses_on_links(config.pair, false);
  return {addresses.begin(), addresses.end()};
}

std::vector<std::string> missing_link_addresses(const agent::AgentConfig& config,
                                                const std::map<std::string, std::string>& present) {
  std::vector<std::string> addresses = link_addresses(config);
  std::erase_if(addresses,
                [&](const std::string& address) { return present.contains(address) || address.starts_with("127."); });
  return addresses;
}

std::string describes_partner(const agent::AgentConfig& config) {
  const std::map<std::string, std::string> present = own_addresses();
  if (missing_link_addresses(config, present).size() < link_addresses(config).size()) return {};
  for (const std::string& address : addresses_on_links(config.pair, true)) {
    if (!present.contains(address)) continue;
    return config.source.remark(
        "node",
        fmt::format("this file describes {0}, but this machine has the address {2} of {1}. To set it up as {1}, "
                    "run on {0}: hapair join",
                    config.pair.node.view(), config.pair.partner.view(), address));
  }
  return {};
}

}  // namespace hapair::cli
