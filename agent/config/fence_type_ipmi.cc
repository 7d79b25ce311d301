// The partner's BMC, through ipmitool.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <tuple>
#include <utility>

#include "agent/config/fence_config.h"
#include "agent/config/fence_programs.h"
#include "agent/types/config_words.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

// The options have the names that fence_ipmilan uses.
void read_ipmi(ConfigObject& device, FenceDeviceConfig& config) {
  const std::vector<std::string> known{"ip",     "ipport",  "username",     "password", "password_file",
                                       "cipher", "privlvl", "ipmitool_path"};
  const std::string options = device.path("options");
  for (const auto& [name, value] : config.options) {
    const std::string where = fmt::format("{}.{}", options, name);
    if (std::ranges::count(known, name) == 0) {
      const std::string nearest = ccm::nearest_word(name, known);
      device.problems().add_sentence(where, "a device of type \"ipmi\" has no such option; " +
                                                (nearest.empty() ? "remove it, or use the agent fence_ipmilan"
                                                                 : "did you mean " + in_quotes(nearest) + "?"));
    } else if ((name == "password_file" || name == "ipmitool_path") && !value.starts_with('/')) {
      device.problems().add(where, in_quotes(value), "an absolute path");
    } else if ((name == "ipport" || name == "cipher") &&
               (value.empty() || value.size() > 5 || value.find_first_not_of("0123456789") != std::string::npos)) {
      device.problems().add(where, in_quotes(value), "a whole number");
    }
  }
  if (fence_option(config, "ip").value_or("").empty()) {
    device.problems().add_sentence(options, "\"ip\" is missing: the address of the partner's BMC");
  }
  if (fence_option(config, "password").has_value() == fence_option(config, "password_file").has_value()) {
    device.problems().add_sentence(options, "give either \"password\" or \"password_file\"");
  }
  config.program = fence_option(config, "ipmitool_path").value_or("/usr/bin/ipmitool");
}

class IpmiType final : public FenceType {
 public:
  [[nodiscard]] FenceTraits traits(const FenceDeviceConfig& /*device*/) const override {
    return {StatusMeaning::power, /*answers_before_off=*/true, /*describes_itself=*/false};
  }
  void read(ConfigObject& object, const Surroundings& around, FenceDeviceConfig& device) const override {
    read_switch_options(object, around.pair, device);
    read_ipmi(object, device);
    device.home = around.pair.run_dir + "/ipmitool";
    device.timeout = std::chrono::seconds(10);
  }
  [[nodiscard]] std::string target(const FenceDeviceConfig& device) const override {
    return address_and_outlet(device);
  }
  void prepare(const FenceDeviceConfig& device) const override {
    // ipmitool 1.8.19 parses IANA's list of vendors at each start, which takes longer than a BMC's answer. It prefers a
    // list in its home folder, and power commands need no vendor names.
    if (device.home.empty()) return;
    const std::string folder = device.home + "/.local/usr/share/misc";
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    std::ignore = replace_file(folder + "/enterprise-numbers.txt", "0\n  Reserved\n", Durability::until_reboot);
  }
  [[nodiscard]] ProcessSpec call(const FenceDeviceConfig& device, std::string_view action) const override {
    static constexpr std::array<std::pair<const char*, const char*>, 6> kFlags{{{"ip", "-H"},
                                                                                {"ipport", "-p"},
                                                                                {"username", "-U"},
                                                                                {"password_file", "-f"},
                                                                                {"cipher", "-C"},
                                                                                {"privlvl", "-L"}}};
    ProcessSpec spec = plain_fence_call(device, device.program, action);
    spec.interrupt = true;  // ipmitool closes its session only on SIGINT, and some BMCs allow only four
    spec.argv.insert(spec.argv.end(), {"-I", "lanplus"});
    if (!device.home.empty()) spec.environment.push_back("HOME=" + device.home);
    for (const auto& [name, flag] : kFlags) {
      if (const auto value = fence_option(device, name)) spec.argv.insert(spec.argv.end(), {flag, *value});
    }
    if (const auto password = fence_option(device, "password")) {
      spec.argv.emplace_back("-E");
      spec.environment.push_back("IPMI_PASSWORD=" + *password);
    }
    if (action == "identity") spec.argv.insert(spec.argv.end(), {"raw", "0x06", "0x37"});  // Get System GUID
    if (action != "identity") spec.argv.insert(spec.argv.end(), {"chassis", "power", std::string(action)});
    return spec;
  }
  [[nodiscard]] PowerState state_in(const ProcessResult& status) const override {
    if (status.code != 0) return PowerState::unknown;
    if (status.out.contains("Chassis Power is on")) return PowerState::on;
    return status.out.contains("Chassis Power is off") ? PowerState::off : PowerState::unknown;
  }
  [[nodiscard]] std::optional<FenceDeviceConfig> fallback(const FenceDeviceConfig& device) const override {
    // If a BMC ignores the query for its ciphers, ipmitool waits 10 s and then uses cipher 3.
    if (fence_option(device, "cipher")) return std::nullopt;
    FenceDeviceConfig other = device;
    other.options.emplace_back("cipher", "3");
    return other;
  }
};

}  // namespace

const FenceType& ipmi_fence_type() {
  static const IpmiType type;
  return type;
}

}  // namespace hapair::agent
