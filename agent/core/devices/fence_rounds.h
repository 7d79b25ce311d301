// Runs fence rounds, one at a time. A round goes through the levels in order. A level ends it if all of its devices
// confirm; otherwise the next level is tried.
//
// After each call, take() returns what to do, in order. Any member may be called between two outputs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/devices/device_attempt.h"
#include "agent/core/devices/device_state.h"
#include "agent/core/devices/fence_steps.h"
#include "agent/core/devices/power_restore.h"
#include "agent/core/model/engine_events.h"

namespace hapair::agent {

class FenceRounds {
 public:
  // The arguments must outlive this object, and may change only while at_rest(). `off_time` precedes any power-on.
  FenceRounds(const DeviceStates& devices, const Duration& off_time) : devices_(devices), off_time_(off_time) {}
  FenceRounds(const FenceRounds&) = delete;
  FenceRounds& operator=(const FenceRounds&) = delete;

  // Only while idle(). The round begins at the next tick(), and ends with a FenceReport.
  void begin(Instant now, const std::string& partner, const StartFence& how);
  // Starts no further destructive step. A power-off that was sent is awaited, and so is a poison order unless it is
  // withdrawn. The round still reports, but not before the next tick().
  void cancel(Instant now, bool withdraw_poison);
  // Ends the round without a report.
  void abandon(Instant now);
  // Schedules the power-on of a level whose devices were found off, if their action is reboot.
  void restore(Instant now, int level);
  // Resumes the power-ons that an earlier hapaird left pending.
  void resume_power_on(Instant now, const std::vector<std::string>& names);
  // Switches a partly fenced level on again once the partner is alive. Does nothing during a round.
  void undo_incomplete_levels(Instant now);

  void tick(Instant now);
  void on_call_done(Instant now, const CallResult& result);
  // Answers AboutToSwitch. Returns true if the destructive step begins.
  bool proceed(Instant now);
  void on_poison(Instant now, const PoisonUpdate& news);
  std::optional<FenceOutput> take();

  [[nodiscard]] bool idle() const { return !round_; }
  [[nodiscard]] bool at_rest() const { return !round_ && restore_.at_rest(); }
  [[nodiscard]] std::vector<std::string> pending_power_on() const { return restore_.pending(); }
  [[nodiscard]] std::optional<Instant> next_wakeup() const;

 private:
  struct Round {
    RoundContext context;
    Instant began_at;
    std::optional<Instant> due;  // when the round begins, or ends after a cancellation
    std::optional<DeviceAttempt> attempt{};
    bool cancelled = false;
    std::string confirmed{};  // the devices of this level that have confirmed
    FenceReport report{.result = FenceResult::failed, .device = {}, .reason = {}};
  };

  void advance(Instant now, Round& round);
  std::optional<std::size_t> take_answer(Instant now, Round& round, const DeviceAttempt& attempt,
                                         const DeviceAttempt::Answer& answer);
  void finish(Instant now, Round& round);
  void release_devices();
  void drop_pending_calls();

  const DeviceStates& devices_;
  const Duration& off_time_;
  FenceOutputs out_;
  PowerRestore restore_{devices_, out_};
  std::optional<Round> round_;
};

}  // namespace hapair::agent
