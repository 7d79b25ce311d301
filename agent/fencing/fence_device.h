// One fence device: reads its contract, runs its status queries one at a time, and knows its health. Switches nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/fencing/contract.h"
#include "agent/fencing/device_trust.h"

namespace hapair::agent {

enum class DeviceHealth : std::uint8_t {
  unknown,  // no query has finished
  ok,
  unmonitored,  // type poison
  unverified,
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
    // After each reading. `recovered`: it reads on, and the query before it failed.
    std::function<void(bool recovered)> on_reading = [](bool) {};
  };
  struct Reading {
    Instant began;
    Instant ended;
    PowerState state = PowerState::unknown;
    bool partner_alive = false;  // at both ends of the query
    std::string failure{};
  };

  FenceDevice(Context context, const FenceDeviceConfig& config, Trust stored);
  FenceDevice(const FenceDevice&) = delete;
  FenceDevice& operator=(const FenceDevice&) = delete;

  // Reads the contract. Does not contact the device over the network.
  void inspect();
  // Starts a status query now, or after the call in flight.
  void query();
  // Gives the device to a fence round, because some devices allow only one session. Ends the query in flight.
  void reserve();
  void release() { reserved_ = false; }
  // For the status calls of a fence round.
  void begin_reading();
  PowerState take_reading(const ProcessResult& status);

  [[nodiscard]] const FenceDeviceConfig& config() const { return config_; }  // with timeouts fitted to the contract
  [[nodiscard]] const FenceContract& contract() const { return contract_; }
  [[nodiscard]] DeviceTrust& trust() { return trust_; }
  [[nodiscard]] const std::optional<Reading>& reading() const { return reading_; }
  [[nodiscard]] bool busy() const { return running_ != nullptr; }
  [[nodiscard]] bool reserved() const { return reserved_; }
  [[nodiscard]] bool has_status() const;
  [[nodiscard]] bool needs_trust() const;
  [[nodiscard]] DeviceHealth health() const;
  // The contract's findings and missing programs.
  [[nodiscard]] std::vector<FenceFinding> findings() const;
  // Why the device is not healthy, and what to do; empty if it is.
  [[nodiscard]] std::string problem() const;

 private:
  void run(ProcessSpec spec, std::function<void(const ProcessResult&)> next);
  void read_msgwait();

  Context context_;
  FenceDeviceConfig config_;
  FenceContract contract_;
  DeviceTrust trust_;
  std::unique_ptr<RunningProcess> running_;
  std::optional<Reading> reading_;
  Reading next_;  // in flight
  std::optional<FenceFinding> short_timeout_;
  bool inspected_ = false;
  bool query_wanted_ = false;
  bool reserved_ = false;
};

}  // namespace hapair::agent
