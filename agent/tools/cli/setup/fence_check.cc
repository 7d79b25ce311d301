#include "agent/tools/cli/setup/fence_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>

#include "agent/proof/fencing/device_status.h"
#include "agent/proof/fencing/fence_device.h"
#include "agent/tools/client/contact.h"
#include "ccm/base/check.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {
namespace {

// Runs one operation of a device to completion, and returns the result of `read`.
template <class Read>
auto with_device(const agent::FenceDeviceConfig& config, void (agent::FenceDevice::*operation)(), Read read) {
  sd_event* made = nullptr;
  HAPAIR_CHECK(::sd_event_new(&made) >= 0, "an event loop needs only memory and a descriptor");
  const std::unique_ptr<sd_event, decltype(&::sd_event_unref)> loop(made, &::sd_event_unref);
  const SystemClock clock;
  agent::SystemProcessRunner runner(made, clock);
  agent::FenceDevice device({.runner = &runner, .clock = &clock}, config, agent::Trust::unverified);
  (device.*operation)();
  while (device.busy()) ::sd_event_run(made, UINT64_MAX);
  return read(device);
}

void add_daemon_findings(const agent::AgentConfig& config, std::vector<std::string>& warnings) {
  const OptionalStatus status = optional_status({.config = config.source.file(), .socket = config.control_socket()});
  if (!status || status->configuration().file() != config.source.file()) return;
  for (const auto& device : status->fence_health()) {
    if (device.health() != agent::DeviceHealth::failed && device.health() != agent::DeviceHealth::untrusted) continue;
    warnings.push_back(
        fmt::format("hapaird reports fence device {} as {}: {}", device.name(), device.health(), device.problem()));
  }
}

}  // namespace

CheckFindings check_fence_devices(const agent::AgentConfig& config) {
  CheckFindings check;
  for (const agent::FenceDeviceConfig& device : config.fencing.devices) {
    const auto findings = with_device(device, &agent::FenceDevice::inspect,
                                      [](const agent::FenceDevice& read) { return read.findings(); });
    for (const agent::FenceFinding& finding : findings) {
      const std::string key = fmt::format("fencing.devices[{}].{}", device.position, finding.key);
      (finding.error ? check.problems : check.warnings).push_back(config.source.remark(key, finding.text));
    }
  }
  if (!config.fencing.devices.empty()) add_daemon_findings(config, check.warnings);
  return check;
}

control::v1::FenceDeviceStatus query_fence_device(const agent::FenceDeviceConfig& device) {
  return with_device(device, &agent::FenceDevice::query,
                     [](const agent::FenceDevice& read) { return agent::status_of(read, false); });
}

}  // namespace hapair::cli
