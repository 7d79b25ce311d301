// Keeps each power device out of use until it is known to control the partner: by its identity (bmc_check.h), by a
// drill, or by the operator's word. That knowledge ends when the partner gets another mainboard.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "agent/proof/fencing/fence_monitor.h"

namespace hapair::agent {

// What the partner's report says about its mainboard. Never 0.
std::uint16_t own_machine_tag();

// A digest of target_text(). Never 0.
std::uint32_t tested_target(const FenceDeviceConfig& device);

struct DeviceTestResult {
  std::string device;  // empty: every power device
  bool passed = false;
  std::uint32_t target = 0;  // tested_target() at the time of the test; 0: the device as it is configured now
};
// Returns a sentence for the operator.
std::expected<std::string, std::string> record_device_test(TrustStore& store,
                                                           std::span<const FenceDeviceConfig> devices,
                                                           const DeviceTestResult& result);

class DeviceTests {
 public:
  // The references outlive this.
  DeviceTests(FenceMonitor& monitor, TrustStore& store) : monitor_(monitor), store_(store) {}

  // Call after the monitor has new devices, or the store a new result.
  void apply();
  // `machine` is 0 until the partner has reported one. Returns true if the partner is another machine than before.
  bool on_partner(bool tests_devices, std::uint16_t machine);

 private:
  [[nodiscard]] bool has_power_device() const;

  FenceMonitor& monitor_;
  TrustStore& store_;
};

}  // namespace hapair::agent
