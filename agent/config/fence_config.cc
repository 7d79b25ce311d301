#include "agent/config/fence_config.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "agent/config/config_words.h"
#include "agent/config/resource_config.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

constexpr double kHourMs = 3'600'000;

std::string fence_program(ConfigObject& device, const AgentPlaces& places) {
  std::string given = device.text("agent", std::nullopt);
  if (given.empty()) return given;
  if (given.contains('/')) {
    if (given.front() != '/') {
      device.problems().add(device.path("agent"), in_quotes(given), "a bare name or an absolute path");
      return given;
    }
    const std::string why = why_not_runnable(given);
    if (!why.empty()) device.problems().add(device.path("agent"), in_quotes(given) + ", which " + why, "a fence agent");
    return given;
  }
  std::string places_text;
  for (const std::string& folder : places.fence_path) {
    std::string program = folder + '/';
    program += given;
    if (why_not_runnable(program).empty()) return program;
    if (!places_text.empty()) places_text += ':';
    places_text += folder;
  }
  device.problems().add(device.path("agent"), in_quotes(given) + ", which is not an executable file in " + places_text,
                        "an installed fence agent (Debian: package fence-agents), or its absolute path");
  return given;
}

void check_fence_options(ConfigObject& device, const ParameterList& options, const ccm::PairConfig& pair) {
  for (const auto& [name, value] : options) {
    const std::string where = device.path("options") + "." + name;
    if (name == "action" || name == "option") {
      device.problems().add_sentence(where, "hapair sets this option itself; use the device's \"action\" key");
    }
    const bool names_target = name == "plug" || name == "port" || name == "nodename";
    if (names_target && !pair.node.empty() && value == pair.node.view()) {
      device.problems().add(where,
                            in_quotes(value) + ", which is this node, so the device would power off the survivor",
                            "the partner's plug; each node's devices fence its partner");
    }
    if (!letters_and(name, "_-"))
      device.problems().add(where, "the name " + in_quotes(name), "letters, digits, '_', '-'");
    if (value.find_first_of(std::string_view("\n\r\0", 3)) != std::string::npos) {
      device.problems().add(where, "a value with several lines",
                            "one line, because agents read their options line by line");
    }
  }
}

// Where one of them has a level, a device without one has no place among them.
void check_levels(ConfigObject& fencing, const std::vector<FenceDeviceConfig>& devices, std::size_t with_level) {
  if (with_level != 0 && with_level != devices.size()) {
    fencing.problems().add_sentence(
        fencing.path("devices"),
        "only some devices have a level, so their order is unclear; give every device a level, or none");
    return;
  }
  for (const FenceDeviceConfig& device : devices) {
    if (device.kind != FenceKind::poison) continue;
    for (const FenceDeviceConfig& other : devices) {
      if (other.level != device.level || other.name == device.name) continue;
      fencing.problems().add_sentence(
          fencing.path("devices"),
          device.name + " and " + other.name + " have the same level (" + std::to_string(device.level) +
              "), so both must confirm; but " + device.name +
              " is confirmed by a partner that keeps running, which no other device can confirm as down; give " +
              device.name + " its own level");
    }
  }
}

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

}  // namespace

FencingConfig read_fencing(ConfigObject& root, const ccm::PairConfig& pair, const AgentPlaces& places) {
  FencingConfig fencing;
  ConfigObject object = root.object("fencing", false);
  std::size_t with_level = 0;
  for (ConfigObject& device : object.objects("devices", false)) {
    FenceDeviceConfig config;
    config.name = name_of<Name<struct FenceDeviceNameTag>>(device, "name").text();
    static constexpr std::array<std::string_view, 4> kKinds{"agent", "scsi", "poison", "ipmi"};
    config.kind = static_cast<FenceKind>(device.choice("type", 0, kKinds));
    config.position = fencing.devices.size();
    if (config.kind == FenceKind::agent) config.program = fence_program(device, places);
    if (config.kind == FenceKind::agent || config.kind == FenceKind::ipmi) {
      config.options = device.text_map("options");
      check_fence_options(device, config.options, pair);
      static constexpr std::array<std::string_view, 2> kActions{"off", "reboot"};
      config.action = static_cast<FenceAction>(device.choice("action", 0, kActions));
    }
    if (config.kind == FenceKind::ipmi) read_ipmi(device, config);
    config.timeout = device.milliseconds("timeout_ms", config.kind == FenceKind::ipmi ? 10'000 : 20'000, 100, kHourMs);
    config.delay = device.milliseconds("delay_ms", 0, 0, kHourMs);
    if (device.has("level")) ++with_level;
    const auto own_level = static_cast<std::int64_t>(fencing.devices.size()) + 1;
    config.level = static_cast<int>(device.integer("level", own_level, 1, 9));
    device.finish();
    const auto same = [&](const FenceDeviceConfig& other) { return other.name == config.name; };
    if (!config.name.empty() && std::ranges::any_of(fencing.devices, same)) {
      device.problems().add(device.path("name"), in_quotes(config.name) + " twice", "unique names");
    }
    fencing.devices.push_back(std::move(config));
  }
  check_levels(object, fencing.devices, with_level);
  fencing.off_time = object.milliseconds("off_ms", 5000, 1000, kHourMs);
  fencing.attempts = static_cast<int>(object.integer("attempts", 3, 1, 1000));
  fencing.limit = static_cast<int>(object.integer("limit", 3, 0, std::int64_t{kFencesKept}));
  fencing.limit_within = object.milliseconds("limit_within_ms", kHourMs, 60'000, 24 * kHourMs);
  fencing.retry = object.milliseconds("retry_ms", 2000, 0, kHourMs);
  object.finish();
  for (FenceDeviceConfig& device : fencing.devices) {
    if (device.kind == FenceKind::ipmi) device.home = pair.run_dir + "/ipmitool";
  }
  return fencing;
}

std::optional<std::string> fence_option(const FenceDeviceConfig& device, std::string_view name) {
  const auto option = std::ranges::find(device.options, name, &ParameterList::value_type::first);
  return option == device.options.end() ? std::nullopt : std::optional(option->second);
}

std::string no_such_device(const FencingConfig& fencing, const std::string& name) {
  if (fencing.devices.empty()) return "no fence device is configured";
  std::string known;
  for (const FenceDeviceConfig& device : fencing.devices) known += (known.empty() ? "" : ", ") + device.name;
  return fmt::format("there is no fence device {}; the devices are: {}", in_quotes(name), known);
}

SplitTimes split_times(const FencingConfig& fencing) {
  SplitTimes times;
  for (const FenceDeviceConfig& device : fencing.devices) {
    (times.acting == Duration{} ? times.delay : times.acting) += device.delay;
    if (device.kind != FenceKind::poison) times.acting += device.timeout;
  }
  return times;
}

}  // namespace hapair::agent
