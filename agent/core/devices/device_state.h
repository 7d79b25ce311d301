// What is known about each fence device: its last reading, its trust, and how long it takes to switch off.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/devices/device_plan.h"
#include "agent/core/devices/device_target.h"
#include "agent/core/devices/device_trust.h"

namespace hapair::agent {

class DeviceState {
 public:
  struct Reading {
    Instant began;
    Instant ended;
    PowerState state = PowerState::unknown;
    bool partner_alive = false;  // at both the start and the end of the query
    std::string failure{};
  };

  DeviceState(DevicePlan plan, DeviceTrust trust) : plan_(std::move(plan)), trust_(trust) {}

  void begin_reading(Instant now, const Presence& partner);
  // Returns true if the device has recovered: it reads "on", and the previous query failed.
  bool take_reading(Instant now, PowerState state, const Presence& partner, std::string failure);
  // Call instead of take_reading() if the query has timed out, and the device has other settings to try.
  void on_settings_changed() { tries_other_settings_ = true; }
  // Call when a power-off is sent. The time until the next "off" reading is the device's measured_off.
  void on_off_sent(Instant now);
  void on_off_returned(Instant now) { last_contact_ = now; }
  // Reserves the device for a fence round, because some devices allow only one session.
  void set_reserved(bool reserved);
  // The partner's configuration names the same BMC or outlet, so one of the nodes would switch itself off.
  void set_shared(bool shared) { shared_ = shared; }
  void set_target(DeviceTarget target) { target_ = target; }
  // No test has shown that it controls the partner.
  void set_lacks_test(bool lacks) { lacks_test_ = lacks; }

  [[nodiscard]] DevicePlan& plan() { return plan_; }
  [[nodiscard]] const DevicePlan& plan() const { return plan_; }
  [[nodiscard]] DeviceTrust& trust() { return trust_; }
  [[nodiscard]] const DeviceTrust& trust() const { return trust_; }
  [[nodiscard]] const std::optional<Reading>& reading() const { return reading_; }
  [[nodiscard]] bool reserved() const { return reserved_; }
  [[nodiscard]] bool shared() const { return shared_; }
  [[nodiscard]] DeviceTarget target() const { return target_; }
  // It may switch another machine than the partner, so it is not used, and its readings prove nothing.
  [[nodiscard]] bool misdirected() const {
    return shared_ || target_ == DeviceTarget::this_node || target_ == DeviceTarget::stranger;
  }
  // It may be right, but is treated like a misdirected one until a test or its identity shows that.
  [[nodiscard]] bool unconfirmed() const { return lacks_test_ && target_ != DeviceTarget::partner; }
  [[nodiscard]] bool tries_other_settings() const { return tries_other_settings_; }
  [[nodiscard]] bool untrusted() const { return needs_trust(plan_.status) && trust_.trust() == Trust::untrusted; }
  // An "off" reading can be the late result of this node's own power-off.
  [[nodiscard]] bool just_switched_off(Instant now) const;
  // True if a status query failed recently, or the current one takes much longer than the recent ones.
  [[nodiscard]] bool unresponsive(Instant now) const;
  // True if the current query has run for so long that a new one would be slower to show a failure.
  [[nodiscard]] bool query_is_late(Instant now) const;
  // Why fence rounds must not use this device; empty if they may.
  [[nodiscard]] std::string refusal() const;

 private:
  [[nodiscard]] Duration patience() const;

  DevicePlan plan_;
  DeviceTrust trust_;
  std::optional<Reading> reading_;
  Reading next_;  // the query in progress
  std::optional<Instant> off_sent_at_;
  Instant last_off_sent_at_;
  Instant last_contact_;
  Duration recent_query_{};  // the time of a slow answer, halved by each later answer
  bool querying_ = false;
  bool tries_other_settings_ = false;
  bool reserved_ = false;
  bool shared_ = false;
  bool lacks_test_ = false;
  DeviceTarget target_ = DeviceTarget::unknown;
};

// The devices, in the order in which a round tries them.
using DeviceStates = std::vector<DeviceState*>;

// Compares the readings with the partner's heartbeats. Call when `partner` changes, and at DeviceTrust::review_at().
void review_trust(const DeviceStates& devices, Instant now, const Presence& partner);
// Finds the first level whose devices all prove a power-off since `asked`. Returns its last device, or null.
const DeviceState* proof_of_power_off(const DeviceStates& devices, Instant asked);
SplitTimes split_times(const DeviceStates& devices);

}  // namespace hapair::agent
