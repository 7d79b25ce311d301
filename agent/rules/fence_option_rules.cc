#include "agent/rules/fence_option_rules.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <functional>
#include "agent/base/os/text.h"
#include "agent/config/exposure.h"
#include "agent/config/fence_config.h"
#include "agent/config/named_files.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kLargestPasswordBytes = 4096;

bool is_plain_password(const std::string& text) {
  return !trimmed(text.substr(0, text.find('\n'))).empty() && !text.contains('\0') && !text.starts_with("\xef\xbb\xbf");
}

bool is_missing_file(const std::string& path) { return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT; }

std::string address_problem(const std::string& address) {
  if (address.find_first_of("/ ") != std::string::npos)
    return "write only the address or host name, such as 10.0.0.12, without https:// or a prefix length";
  if (std::ranges::count(address, ':') == 1 || address.contains("]:"))
    return "write only the address or host name, and give the port as ipport=";
  return {};
}

}  // namespace

std::vector<std::string> missing_password_files(const AgentConfig& config) {
  std::vector<std::string> files = password_files(config);
  std::erase_if(files, std::not_fn(is_missing_file));
  return files;
}

std::string system_choice_problem(const std::string& program, const ParameterList& options) {
  const auto names_system = [](const auto& option) {
    return option.first == "systems_uri" || option.first == "systems-uri";
  };
  if (!program.ends_with("/fence_redfish") || std::ranges::any_of(options, names_system)) return {};
  return "fence_redfish switches the last system that the BMC lists; give it an option such as "
         "systems_uri=/redfish/v1/Systems/1";
}

void check_fence_options(const AgentConfig& config, const std::vector<std::string>& expected,
                         cli::CheckFindings& found) {
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    const auto about = [&](const std::string& option, const std::string& text) {
      return config.source.remark(fmt::format("fencing.devices[{}].options{}", device.position, option), text);
    };
    const auto refuse = [&](const std::string& option, const std::string& text) {
      if (!text.empty()) found.problems.push_back(about(option, text));
    };
    for (const std::string name : {"ip", "ipaddr"})
      refuse("." + name, address_problem(fence_option(device, name).value_or("")));
    refuse("", system_choice_problem(device.program, device.options));
    for (const auto& [name, value] : device.options) {
      const std::string path = file_in_option(name, value);
      if (name != "password_file" && !path.empty() && is_missing_file(path))
        found.warnings.push_back(about("." + name, path + " does not exist, so the device may fail; create it"));
    }
    const auto file = fence_option(device, "password_file");
    if (const auto text = read_file(file.value_or(""), kLargestPasswordBytes); text && !is_plain_password(*text))
      refuse(".password_file", *file + " must have the password in its first line, in UTF-8 without a byte order mark");
    if (file && is_missing_file(*file) && std::ranges::count(expected, *file) == 0)
      refuse(".password_file", *file + " does not exist; create it with the password and mode 0600");
  }
}

}  // namespace hapair::agent
