// Tests that a power device controls the partner: that falls silent, and comes back with a new boot ID.
#pragma once

#include <string>
#include <vector>

#include "agent/tools/drills/device_test.h"

namespace hapair::drills {

// The level of the first unconfirmed power device, or else of the first one. That device comes last: it is switched
// while the others are off, so that it alone decides. Empty if there is no power device.
std::vector<agent::FenceDeviceConfig> devices_to_test(const agent::FencingConfig& fencing, const Status& here);

class PowerDeviceTest final : public DeviceTest {
 public:
  // `before` is the pair before the fault. The references outlive this.
  PowerDeviceTest(const cli::Common& common, const agent::AgentConfig& config, const PairView& before);

  // `from` is when the device read "off".
  void watch(Instant from, Instant until, const std::function<Instant()>& pump) override;
  bool record(const PairView& view) override;
  [[nodiscard]] std::string sentence() const override { return sentence_; }
  void add_result(cli::Json& drill) const override { drill["power_device"] = {{"ok", passed_}, {"text", sentence_}}; }

 private:
  std::expected<void, std::string> store(bool passed);

  const cli::Common& common_;
  std::string partner_;
  std::string boot_id_;
  Duration off_time_;
  agent::FenceDeviceConfig device_;
  bool fell_silent_ = false;
  bool passed_ = false;
  std::string sentence_ = "the device did not read \"off\"";
};

}  // namespace hapair::drills
