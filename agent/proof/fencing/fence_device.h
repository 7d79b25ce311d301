// One fence device: reads its contract (contract.h), runs status queries one at a time, and tracks its health. It never
// switches the power.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/devices/device_state.h"
#include "agent/proof/fencing/contract.h"
#include "agent/proof/fencing/fence_call.h"

namespace hapair::agent {

enum class DeviceHealth : std::uint8_t {
  unknown,  // no query has finished
  ok,
  unmonitored,  // a poison device, which has no status to query
  unverified,
  unconfirmed,  // it answers, but may control another machine
  untrusted,
  failed,  // the last query failed
  misconfigured,
  unusable,
};
std::string_view text_of(DeviceHealth health);
constexpr bool needs_repair(DeviceHealth health) { return health >= DeviceHealth::untrusted; }

class FenceDevice {
 public:
  struct Context {
    ProcessRunner* runner;
    const Clock* clock;
    Duration settle{};  // see DeviceTrust
    std::function<Presence()> partner = [] { return Presence{}; };
    // Called after each status query. `recovered` is true if the device reads "on" and the previous query failed.
    std::function<void(bool recovered)> on_reading = [](bool) {};
  };

  FenceDevice(Context context, const FenceDeviceConfig& config, Trust stored);
  FenceDevice(const FenceDevice&) = delete;
  FenceDevice& operator=(const FenceDevice&) = delete;

  // Reads the contract. Does not contact the device over the network.
  void inspect();
  // Starts a status query now, or after the call in flight.
  void query();
  // Cancels the status query, because a fence round has reserved the device.
  void end_query();
  // A fence round uses these three to run the device's program itself.
  [[nodiscard]] ProcessSpec call(std::string_view action) const;
  void begin_reading();
  void take_reading(const ProcessResult& status);

  // The timeouts are adjusted to the fence agent's metadata.
  [[nodiscard]] const FenceDeviceConfig& config() const { return config_; }
  [[nodiscard]] const FenceContract& contract() const { return contract_; }
  [[nodiscard]] DeviceState& state() { return state_; }
  [[nodiscard]] const DeviceState& state() const { return state_; }
  [[nodiscard]] const std::optional<DeviceState::Reading>& reading() const { return state_.reading(); }
  [[nodiscard]] bool busy() const { return running_ != nullptr; }
  [[nodiscard]] DeviceHealth health() const;
  // The contract's findings and missing programs.
  [[nodiscard]] std::vector<FenceFinding> findings() const;
  // Why the device is not healthy, and what to do; empty if it is.
  [[nodiscard]] std::string problem() const;

 private:
  void run(ProcessSpec spec, std::function<void(const ProcessResult&)> next);
  void read_msgwait();
  void update_plan();

  Context context_;
  FenceDeviceConfig config_;
  FenceContract contract_;
  DeviceState state_;
  std::unique_ptr<RunningProcess> running_;
  std::optional<FenceFinding> short_timeout_;
  bool inspected_ = false;
  bool query_wanted_ = false;
  bool answered_ = false;       // the device has answered in time at least once
  bool uses_fallback_ = false;  // calls use the settings from FenceType::fallback()
};

}  // namespace hapair::agent
