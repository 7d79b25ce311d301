// What is known about each fence device: its last reading, its trust, and how long it takes to switch off.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/devices/device_plan.h"
#include "agent/core/devices/device_trust.h"

namespace hapair::agent {

class DeviceState {
 public:
  struct Reading {
    Instant began;
    Instant ended;
    PowerState state = PowerState::unknown;
    bool partner_alive = false;  // at both ends of the query
    std::string failure{};
  };

  DeviceState(DevicePlan plan, DeviceTrust trust) : plan_(std::move(plan)), trust_(trust) {}

  void begin_reading(Instant now, const Presence& partner);
  // Returns true if it reads on, and the query before this one failed.
  bool take_reading(Instant now, PowerState state, const Presence& partner, std::string failure);
  // A power-off is sent to a device that reads on. The next reading of "off" measures the device.
  void on_off_sent(Instant now);
  void on_off_returned(Instant now) { last_contact_ = now; }
  // A fence round has the device. Some devices allow only one session.
  void set_reserved(bool reserved);
  // The partner's configuration names the same BMC or outlet, so one of the nodes would switch itself off.
  void set_shared(bool shared) { shared_ = shared; }

  [[nodiscard]] DevicePlan& plan() { return plan_; }
  [[nodiscard]] const DevicePlan& plan() const { return plan_; }
  [[nodiscard]] DeviceTrust& trust() { return trust_; }
  [[nodiscard]] const DeviceTrust& trust() const { return trust_; }
  [[nodiscard]] const std::optional<Reading>& reading() const { return reading_; }
  [[nodiscard]] bool reserved() const { return reserved_; }
  [[nodiscard]] bool shared() const { return shared_; }
  [[nodiscard]] bool untrusted() const { return needs_trust(plan_.status) && trust_.trust() == Trust::untrusted; }
  // Its query has just failed, or has waited for long.
  [[nodiscard]] bool unresponsive(Instant now) const;
  // Why no round may use it; empty if one may.
  [[nodiscard]] std::string refusal() const;

 private:
  DevicePlan plan_;
  DeviceTrust trust_;
  std::optional<Reading> reading_;
  Reading next_;  // in flight
  std::optional<Instant> off_sent_at_;
  Instant last_contact_;
  bool querying_ = false;
  bool reserved_ = false;
  bool shared_ = false;
};

// In the order in which they are tried.
using DeviceStates = std::vector<DeviceState*>;

// Compares the readings with the partner's heartbeats. Call it when they change, and at each DeviceTrust::review_at().
void review_trust(const DeviceStates& devices, Instant now, const Presence& partner);
// The last device of the first level that has read "off" everywhere since `asked`, if that proves a power-off.
const DeviceState* proof_of_power_off(const DeviceStates& devices, Instant asked);
SplitTimes split_times(const DeviceStates& devices);

}  // namespace hapair::agent
