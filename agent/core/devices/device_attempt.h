// One device's part of a fence round.
//
// A power device is asked for its status, switched off, and asked again. "Already off" confirms only if the device is
// trusted. A program that hangs, dies or gives any other answer leaves the result unknown: the partner may be off or
// not. Poison is confirmed only by the partner's answer that every pool has stopped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/devices/device_state.h"
#include "agent/core/devices/fence_steps.h"
#include "agent/core/devices/power_restore.h"
#include "agent/core/model/fence_timing.h"

namespace hapair::agent {

// What all attempts of a round share.
struct RoundContext {
  const DeviceStates& devices;
  FenceOutputs& out;
  PowerRestore& restore;
  std::string partner;
  std::optional<Turns> turns;
  bool spares_disks = false;  // see StartFence
  PowerOn power_on = PowerOn::as_configured;
  bool only_disks = false;
};

class DeviceAttempt {
 public:
  struct Answer {
    FenceResult result = FenceResult::unknown;
    std::string reason{};
  };

  // The attempt begins in the constructor.
  DeviceAttempt(Instant now, const RoundContext& round, std::size_t device);

  void tick(Instant now);
  void on_call_done(Instant now, const CallResult& result);
  bool proceed(Instant now);
  void on_poison(const PoisonUpdate& news);

  [[nodiscard]] const std::optional<Answer>& answer() const { return answer_; }
  // True once the power-off or the poison order has been sent.
  [[nodiscard]] bool sent() const { return sent_at_.has_value(); }
  [[nodiscard]] std::size_t device() const { return device_; }
  [[nodiscard]] const DevicePlan& plan() const { return state().plan(); }
  [[nodiscard]] Instant began_at() const { return began_at_; }
  [[nodiscard]] std::optional<Instant> next_wakeup() const { return due_; }

 private:
  enum class Stage : std::uint8_t { delayed, querying, clearing, ready, switching, checking, poisoning };

  [[nodiscard]] DeviceState& state() const { return *round_.devices[device_]; }
  [[nodiscard]] bool delays_disks() const;
  [[nodiscard]] std::string reason_to_skip(Instant now) const;
  [[nodiscard]] bool has_just_read_on() const;
  void prepare(Instant now);
  void on_first_status(Instant now, const CallResult& result);
  void announce(Instant now);
  bool defer(Instant now);
  void on_switched(const CallResult& result);
  void on_checked(Instant now, const CallResult& result);
  void call(Stage stage, DeviceAction action, Duration timeout);
  void report(FenceStep::Kind kind, Duration time = {});
  void end(FenceResult result, std::string reason = {});

  const RoundContext& round_;
  std::size_t device_;
  Instant began_at_;
  Stage stage_ = Stage::delayed;
  std::optional<Instant> due_;
  std::optional<Instant> sent_at_;
  bool deferred_ = false;
  bool awaits_query_ = false;  // one that began before this attempt
  std::string objection_;      // the error text of a failed "off" call
  std::optional<Answer> answer_;
};

}  // namespace hapair::agent
