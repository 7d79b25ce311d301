#include "agent/proof/fencing/device_tests.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/base/os/machine_identity.h"
#include "agent/config/fence_type.h"
#include "ccm/base/crc32c.h"
#include "ccm/base/join.h"

namespace hapair::agent {

std::uint16_t own_machine_tag() {
  const std::string identity = machine_identity();
  return std::max<std::uint16_t>(static_cast<std::uint16_t>(crc32c(std::as_bytes(std::span(identity)))), 1);
}

std::uint32_t tested_target(const FenceDeviceConfig& device) {
  const std::string text = target_text(device);
  return std::max<std::uint32_t>(crc32c(std::as_bytes(std::span(text))), 1);
}

std::expected<std::string, std::string> record_device_test(TrustStore& store,
                                                           std::span<const FenceDeviceConfig> devices,
                                                           const DeviceTestResult& result) {
  const std::string& name = result.device;
  std::string names;
  for (const FenceDeviceConfig& device : devices) {
    if (!switches_power(device) || (!name.empty() && device.name != name)) continue;
    if (result.target != 0 && result.target != tested_target(device))
      return std::unexpected(device.name + " was changed during its test; repeat the test");
    store.set_tested(device, result.passed);
    append_item(names, device.name);
  }
  if (names.empty())
    return std::unexpected(fmt::format("fencing.devices has no power device{}{}", name.empty() ? "" : " named ", name));
  if (result.passed) return names + ": counts as tested, so it is used to power the partner off";
  return names + (store.partner().tests_devices
                      ? ": counts as untested, so it is used only if it shows the partner's identity"
                      : ": counts as untested, but stays in use until the partner is upgraded");
}

bool DeviceTests::has_power_device() const {
  return std::ranges::any_of(monitor_.states(),
                             [](const DeviceState* state) { return ends_node(state->plan().status); });
}

void DeviceTests::apply() {
  if (has_power_device()) store_.set_partner(store_.partner());  // its default holds only for the first start
  const bool required = store_.partner().tests_devices;
  for (std::size_t i = 0; i < monitor_.size(); ++i) {
    FenceDevice& device = monitor_.device(i);
    device.state().set_lacks_test(required && switches_power(device.config()) && !store_.tested(device.config()));
  }
  monitor_.wake();
}

bool DeviceTests::on_partner(bool tests_devices, std::uint16_t machine) {
  const KnownPartner before = store_.partner();
  const KnownPartner now{tests_devices, machine == 0 ? before.machine : machine};
  if (now == before || !has_power_device()) return false;
  const bool replaced = before.machine != 0 && now.machine != before.machine;
  for (std::size_t i = 0; replaced && i < monitor_.size(); ++i) {
    FenceDevice& device = monitor_.device(i);
    store_.set_tested(device.config(), false);
    if (device.state().target() != DeviceTarget::partner) continue;
    device.state().set_target(DeviceTarget::unknown);
    store_.set_target(device.config(), DeviceTarget::unknown);
  }
  store_.set_partner(now);
  apply();
  return replaced;
}

}  // namespace hapair::agent
