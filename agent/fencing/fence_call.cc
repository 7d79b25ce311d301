#include "agent/fencing/fence_call.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>
#include <vector>

#include "agent/config/fence_config.h"
#include "agent/os/printable.h"
#include "agent/os/secrets.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kKeptOutputBytes = 1000;

ProcessSpec plain_call(const FenceDeviceConfig& device, std::string program, std::string_view action) {
  return {.argv = {std::move(program)},
          .environment = {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"},
          .input = "",
          .timeout = device.timeout,
          .what = fmt::format("fence by {}: {}", device.name, action)};
}

void add_ipmi_arguments(const FenceDeviceConfig& device, std::string_view action, ProcessSpec& spec) {
  static constexpr std::array<std::pair<const char*, const char*>, 6> kFlags{{{"ip", "-H"},
                                                                              {"ipport", "-p"},
                                                                              {"username", "-U"},
                                                                              {"password_file", "-f"},
                                                                              {"cipher", "-C"},
                                                                              {"privlvl", "-L"}}};
  spec.argv.insert(spec.argv.end(), {"-I", "lanplus"});
  if (!device.home.empty()) spec.environment.push_back("HOME=" + device.home);
  for (const auto& [name, flag] : kFlags) {
    if (const auto value = fence_option(device, name)) spec.argv.insert(spec.argv.end(), {flag, *value});
  }
  if (const auto password = fence_option(device, "password")) {
    spec.argv.emplace_back("-E");
    spec.environment.push_back("IPMI_PASSWORD=" + *password);
  }
  spec.argv.insert(spec.argv.end(), {"chassis", "power", std::string(action)});
}

// Agents print the options that they do not know, so a misspelled "password" must be hidden as well.
bool may_be_secret(std::string_view name, std::string_view value) {
  static constexpr std::array<std::string_view, 11> kPublic{
      "ip", "ipaddr", "ipport", "plug", "port", "nodename", "username", "login", "devices", "socket", "privlvl"};
  if (value.empty() || std::ranges::count(kPublic, name) != 0) return false;
  if (name.ends_with("_path") || name.ends_with("_file") || name.ends_with("_timeout")) return false;
  return value.size() > 3 || name.contains("pas") || name.contains("secret") || name.contains("community");
}

}  // namespace

std::string_view text_of(PowerState state) {
  switch (state) {
    case PowerState::on:
      return "on";
    case PowerState::off:
      return "off";
    case PowerState::unknown:
      break;
  }
  return "unknown";
}

ProcessSpec fence_call(const FenceDeviceConfig& device, std::string_view action) {
  ProcessSpec spec = plain_call(device, device.program, action);
  if (device.kind == FenceKind::ipmi) {
    add_ipmi_arguments(device, action, spec);
    return spec;
  }
  spec.input = fmt::format("action={}\n", action);
  if (action == "metadata") {
    spec.argv.insert(spec.argv.end(), {"-o", "metadata"});
    return spec;
  }
  spec.argv.insert(spec.argv.end(), device.arguments.begin(), device.arguments.end());
  for (const auto& [name, value] : device.options) spec.input += fmt::format("{}={}\n", name, value);
  return spec;
}

ProcessSpec sbd_dump_call(const FenceDeviceConfig& device) {
  ProcessSpec spec = plain_call(device, fence_option(device, "sbd_path").value_or("/usr/sbin/sbd"), "dump");
  std::string disks = fence_option(device, "devices").value_or("");
  std::ranges::replace(disks, ',', ' ');
  std::istringstream words(disks);
  for (std::string disk; words >> disk;) spec.argv.insert(spec.argv.end(), {"-d", disk});
  spec.argv.emplace_back("dump");
  return spec;
}

PowerState power_state_of(const FenceDeviceConfig& device, const ProcessResult& status) {
  if (status.end != ProcessResult::End::exited) return PowerState::unknown;
  if (device.kind != FenceKind::ipmi) {
    return status.code == 0 ? PowerState::on : status.code == 2 ? PowerState::off : PowerState::unknown;
  }
  if (status.code != 0) return PowerState::unknown;
  if (status.out.contains("Chassis Power is on")) return PowerState::on;
  return status.out.contains("Chassis Power is off") ? PowerState::off : PowerState::unknown;
}

ProcessResult redacted(const FenceDeviceConfig& device, ProcessResult result) {
  std::vector<std::string> secrets;
  for (const auto& [name, value] : device.options) {
    if (may_be_secret(name, value)) secrets.push_back(value);
  }
  return without_secrets(std::move(result), std::move(secrets));
}

std::string failure_of(const FenceDeviceConfig& device, const ProcessResult& result) {
  const ProcessResult safe = redacted(device, result);
  const std::string end = result.end == ProcessResult::End::exited      ? fmt::format("exit code {}", result.code)
                          : result.end == ProcessResult::End::signalled ? "killed by " + signal_name(result.code)
                                                                        : result.reason;
  std::string_view output = safe.err.empty() ? safe.out : safe.err;
  output.remove_prefix(output.size() - std::min(output.size(), kKeptOutputBytes));
  const std::string line = printable_line(output, kKeptOutputBytes);
  return line.empty() ? end : end + ": " + line;
}

}  // namespace hapair::agent
