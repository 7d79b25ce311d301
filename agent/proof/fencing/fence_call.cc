#include "agent/proof/fencing/fence_call.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>
#include <vector>

#include "agent/base/os/printable.h"
#include "agent/base/os/secrets.h"
#include "agent/config/fence_config.h"
#include "agent/config/fence_programs.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kKeptOutputBytes = 1000;

std::string last_output(const ProcessResult& result) {
  constexpr std::size_t kKeptBytes = 400;
  const std::string_view errors = result.err;
  std::string line = printable_line(errors.substr(errors.size() - std::min(errors.size(), kKeptBytes)));
  if (line.empty()) line = printable_line(last_line(result.out));
  return line.empty() ? "" : ": " + line;
}

std::string objection_to(DeviceAction action, const ProcessResult& result) {
  switch (result.end) {
    case ProcessResult::End::could_not_start:
      return result.reason;
    case ProcessResult::End::timed_out:
      return fmt::format("\"{}\" gave no answer ({}){}", text_of(action), result.reason, last_output(result));
    case ProcessResult::End::signalled:
      return fmt::format("\"{}\" was killed by {}{}", text_of(action), signal_name(result.code), last_output(result));
    case ProcessResult::End::exited:
      break;
  }
  if (result.code == 0) return {};
  return fmt::format("\"{}\" exited with code {}{}", text_of(action), result.code, last_output(result));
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

ProcessSpec sbd_dump_call(const FenceDeviceConfig& device) {
  ProcessSpec spec = plain_fence_call(device, fence_option(device, "sbd_path").value_or("/usr/sbin/sbd"), "dump");
  std::string disks = fence_option(device, "devices").value_or("");
  std::ranges::replace(disks, ',', ' ');
  std::istringstream words(disks);
  for (std::string disk; words >> disk;) spec.argv.insert(spec.argv.end(), {"-d", disk});
  spec.argv.emplace_back("dump");
  return spec;
}

PowerState power_state_of(const FenceDeviceConfig& device, const ProcessResult& status) {
  return status.end == ProcessResult::End::exited ? type_of(device).state_in(status) : PowerState::unknown;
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

// ipmitool prints the same for a BMC that is silent and for one that refuses the login.
std::string with_usual_causes(const FenceDeviceConfig& device, const std::string& failure) {
  if (device.address.empty() || (device.kind != FenceKind::ipmi && !is_bmc_agent(device))) return failure;
  const bool ipmi = device.kind == FenceKind::ipmi || device.program.contains("ipmi");
  return fmt::format(
      "the BMC at {} does not answer, or refuses the login ({}). Check its power, its network, the username and the "
      "password{}",
      device.address, failure, ipmi ? ", and that IPMI over LAN is enabled, which it is not on many new servers" : "");
}

CallResult result_of(const FenceDeviceConfig& device, DeviceAction action, const ProcessResult& result) {
  return {.started = result.end != ProcessResult::End::could_not_start,
          .exit_code = result.end == ProcessResult::End::exited ? std::optional(result.code) : std::nullopt,
          .state = action == DeviceAction::status ? power_state_of(device, result) : PowerState::unknown,
          .objection = objection_to(action, redacted(device, result)),
          .failure = failure_of(device, result)};
}

}  // namespace hapair::agent
