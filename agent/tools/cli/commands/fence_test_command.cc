// `hapair fence test`: queries the fence devices without switching anything.
#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <thread>

#include "agent/config/fence_config.h"
#include "agent/core/devices/device_plan.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/pacemaker/cluster_commands.h"
#include "agent/tools/cli/setup/fence_check.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {
namespace {

using DeviceResults = std::expected<std::vector<control::v1::FenceDeviceStatus>, Failure>;

DeviceResults test_without_daemon(const Common& common, const std::string& name) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return std::unexpected(Failure{Exit::failed, config.error().lines().front()});
  std::vector<control::v1::FenceDeviceStatus> results;
  for (const agent::FenceDeviceConfig& device : config->fencing.devices) {
    if (name.empty() || device.name == name) results.push_back(query_fence_device(device));
  }
  if (results.empty()) return std::unexpected(Failure{Exit::failed, agent::no_such_device(config->fencing, name)});
  return results;
}

// Polls without a time limit, because hapaird's device timeouts end every test.
DeviceResults test_devices(const Common& common, const std::string& name) {
  control::v1::Request request;
  request.mutable_fence_test()->set_device(name);
  const auto reply = ask(common, request);
  if (!reply && reply.error().exit == Exit::not_running && common.socket.empty())
    return test_without_daemon(common, name);
  if (!reply) return std::unexpected(reply.error());
  if (!reply->command().accepted()) return std::unexpected(Failure{Exit::failed, reply->command().reason()});
  while (true) {
    const auto status = status_of(common);
    if (!status) return std::unexpected(status.error());
    std::vector<control::v1::FenceDeviceStatus> results;
    for (const auto& device : status->fence_health()) {
      if (name.empty() || device.name() == name) results.push_back(device);
    }
    if (std::ranges::none_of(results, &control::v1::FenceDeviceStatus::testing)) return results;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

Exit fence_test(const Common& common, const std::string& name) {
  const DeviceResults results = test_devices(common, name);
  if (!results) return complain(common, results.error());
  const bool ok = std::ranges::none_of(*results, &control::v1::FenceDeviceStatus::needs_repair);
  Json devices = Json::array();
  std::string text;
  for (const auto& device : *results) {
    devices.push_back(json_of(device));
    text += fmt::format("{}: {}", device.name(), device.health());
    if (device.reading() == agent::PowerState::on || device.reading() == agent::PowerState::off) {
      text += fmt::format(", reads {} ({})", device.reading(), duration_text(device.took_ns()));
    }
    if (device.identified()) text += ", is the partner's BMC";
    if (device.delay_ns() > 0) text += ", and a fence first waits " + duration_text(device.delay_ns());
    text += device.problem().empty() ? "\n" : "\n  " + wrapped(device.problem(), 2, style_of_terminal().width) + "\n";
  }
  if (common.json) {
    print_json({{"ok", ok}, {"devices", devices}});
  } else {
    print(text);
  }
  return ok ? Exit::ok : Exit::failed;
}

}  // namespace

void add_fence(CommandLine& line) {
  const auto name = std::make_shared<std::string>();
  const arguments::Command fence =
      line.add_group("fence", {.what = "check the fence devices", .example = "hapair fence test"});
  line.add(
          "test",
          {.what = "query each fence device for the partner's power state; switches nothing",
           .example = "hapair fence test",
           .endings = {{0, "no device needs repair"},
                       {1, "a device needs repair, or there is no such device"},
                       {2, "usage error"}},
           .notes = "A device is verified once it reads \"on\" while the partner is alive. If hapaird is not running,\n"
                    "the devices are queried directly and stay unverified."},
          [&line, name] { return fence_test(line.common(), *name); }, fence)
      .add_option("device", *name, "the device to test (default: all)")
      .type_name("NAME");
  add_fence_results(line, fence);
}

}  // namespace hapair::cli
