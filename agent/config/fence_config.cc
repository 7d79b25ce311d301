#include "agent/config/fence_config.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <iterator>

#include "agent/types/config_words.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

// Either all devices have a level or none does.
void check_levels(ConfigObject& fencing, const std::vector<FenceDeviceConfig>& devices, std::size_t with_level) {
  if (with_level != 0 && with_level != devices.size()) {
    fencing.problems().add_sentence(
        fencing.path("devices"),
        "only some devices have a level, so their order is unclear; give every device a level, or none");
    return;
  }
  for (const FenceDeviceConfig& device : devices) {
    if (!is_poison(device)) continue;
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

// A fence agent sleeps for these options only when it switches, so no query shows that they outlast the timeout.
Duration wait_in(ConfigObject& object, const FenceDeviceConfig& device, const std::string& option) {
  constexpr double kLongestWaitS = 600;
  const std::optional<std::string> given = fence_option(device, option);
  if (!given || device.kind != FenceKind::agent) return {};
  double seconds = -1;
  const auto [end, error] = std::from_chars(given->data(), given->data() + given->size(), seconds);
  if (end == given->data() + given->size() && seconds >= 0 && seconds <= kLongestWaitS)
    return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
  object.problems().add(object.path("options") + "." + option, in_quotes(*given), "seconds, from 0 to 600");
  return {};
}

}  // namespace

FencingConfig read_fencing(ConfigObject& root, const ccm::PairConfig& pair, const AgentPlaces& places) {
  FencingConfig fencing;
  ConfigObject object = root.object("fencing", false);
  std::size_t with_level = 0;
  for (ConfigObject& device : object.objects("devices", false)) {
    FenceDeviceConfig config;
    config.name = name_of<Name<struct FenceDeviceNameTag>>(device, "name").text();
    config.position = fencing.devices.size();
    read_fence_type(device, config).read(device, {pair, places}, config);
    config.timeout = device.milliseconds(
        "timeout_ms", {.fallback = config.timeout == Duration{} ? std::nullopt : std::optional(ms_of(config.timeout))});
    config.delay = device.milliseconds("delay_ms") + wait_in(device, config, "delay");
    config.timeout += wait_in(device, config, "power_wait") + wait_in(device, config, "power-wait");
    if (device.has("level")) ++with_level;
    const auto own_level = static_cast<double>(fencing.devices.size() + 1);
    config.level = device.integer<int>("level", {.fallback = own_level});
    device.finish();
    const auto same = [&](const FenceDeviceConfig& other) { return other.name == config.name; };
    if (!config.name.empty() && std::ranges::any_of(fencing.devices, same)) {
      device.problems().add(device.path("name"), in_quotes(config.name) + " twice", "unique names");
    }
    fencing.devices.push_back(std::move(config));
  }
  check_levels(object, fencing.devices, with_level);
  fencing.off_time = object.milliseconds("off_ms");
  fencing.attempts = object.integer<int>("attempts");
  fencing.limit = object.integer<int>("limit");
  fencing.limit_within = object.milliseconds("limit_within_ms");
  fencing.accept_suspend_risk = object.boolean("accept_suspend_risk", false);
  fencing.retry = object.milliseconds("retry_ms");
  object.finish();
  return fencing;
}

std::optional<std::string> fence_option(const FenceDeviceConfig& device, std::string_view name) {
  const auto option = std::ranges::find(device.options, name, &ParameterList::value_type::first);
  return option == device.options.end() ? std::nullopt : std::optional(option->second);
}

std::string no_such_device(const FencingConfig& fencing, const std::string& name) {
  if (fencing.devices.empty()) return "no fence device is configured";
  std::string known;
  for (const FenceDeviceConfig& device : fencing.devices) append_item(known, device.name);
  return fmt::format("there is no fence device {}; the devices are: {}", in_quotes(name), known);
}

SplitTimes split_times(const FencingConfig& fencing) {
  std::vector<DevicePlan> plans;
  std::ranges::transform(fencing.devices, std::back_inserter(plans), plan_of);
  return split_times(plans);
}

}  // namespace hapair::agent
