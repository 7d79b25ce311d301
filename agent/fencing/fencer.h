// Fences the partner with agents of the fence-agents package or of the same form (FenceAgentAPI: options on standard
// input, a line each; exit code 0 is success; of "status" 0 is on and 2 is off).
//
// One fence() is one round through the levels in their order, and through the devices of each. A level of which every
// device confirms ends it; where one does not, the next level has its turn. Confirmed means: "off" succeeded and
// "status" says off afterwards. An agent that hangs, dies or answers anything else leaves the result unknown: the
// partner may be off, or not.
//
// Each device is asked for its status first. "Already off" confirms only if the device is trusted. If it reads on, the
// partner's heartbeats are checked once more, so that the round can be cancelled just before the power-off.
//
// A device that is to reboot the partner is asked for "off" like any other: that it was off is the proof. When the
// round is over, whatever came of it, and all that it switched off has been off for a while, each of these is switched
// on again, in order. Nobody waits for that, and it ends with this process.
//
// Poison is no agent but an order to the partner's ccmd. Confirmed means: it answered that every pool has stopped
// there.
#pragma once

#include <systemd/sd-event.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "agent/config/pool_config.h"
#include "agent/core/model/model.h"
#include "agent/fencing/fence_monitor.h"
#include "agent/fencing/poisoner.h"
#include "agent/os/event_source.h"
#include "agent/os/process.h"
#include "ccm/base/ids.h"

namespace hapair::agent {

// What one device is doing or has come to.
struct FenceStep {
  enum class Kind : std::uint8_t {
    waiting,   // its configured delay
    acting,    // its agent runs with "off" or "reboot"; of poison: the order is given
    taken,     // of poison: the partner's ccmd has it
    resets,    // of poison: and resets its node, for its pools did not stop
    checking,  // its agent runs with "status"
    answered,  // `result` and `reason` are set
    on_again,  // after the round: what was switched off to reboot the partner
    left_off,  // the same, and it did not come on: `reason` is set
  };
  Kind kind = Kind::acting;
  std::string device;
  FenceKind method = FenceKind::agent;
  FenceResult result = FenceResult::unknown;
  std::string reason;
  Duration took{};  // of `answered`: this device's whole turn
};
// For the records: "power: answered unknown after 20003 ms: ...".
std::string sentence_of(const FenceStep& step);

class Fencer {
 public:
  using OnStep = std::function<void(const FenceStep&)>;
  using Done = std::function<void(FenceReport)>;

  // All of the arguments outlive this.
  Fencer(ProcessRunner& runner, sd_event* loop, const Clock& clock, const FencingConfig& config, Poisoner& poisoner,
         FenceMonitor& monitor);

  // Only while idle. `on_step` and `done` are called from the loop, never from inside fence(); `done` once, and it may
  // call fence(). `on_step` may be called after it, until the next fence().
  void fence(const NodeName& target, OnStep on_step, Done done, StartFence how = {});
  [[nodiscard]] bool idle() const { return !round_; }
  // And nothing is to be switched on again: its configuration may be another one from here on.
  [[nodiscard]] bool at_rest() const { return !round_ && off_.empty() && !running_; }
  // Ends the round, and the agent that runs; no answer will come. May be called from `on_step`.
  void abandon();
  // Starts no further destructive step. A power-off that was sent is awaited, and so is a poison order unless it is
  // withdrawn. The round still answers. May be called from `on_step`.
  void cancel(bool withdraw_poison);
  // The devices of this level were found off: those with action reboot switch the partner on.
  void restore(int level, OnStep on_step);
  // The partner is alive: switches on what incomplete levels switched off. Does nothing during a round.
  void undo_incomplete_levels();

 private:
  struct Round {
    NodeName target;
    Done done;
    Instant started_at;
    std::size_t device = 0;
    Instant device_started_at;
    bool any_unknown = false;
    bool by_partner = false;  // who confirmed
    bool by_disks = false;    // no device that confirmed at this level switches power
    std::string reasons;      // of every device so far
    std::string last_device;
    std::string confirmed;  // of this level, so far: "a, b"
    std::string objection;  // of the device's "off", where it answered that it failed
    bool begun = false;
    bool cancelled = false;
    std::optional<Instant> sent_at;  // of the current device's destructive step
    bool in_turn = false;
    Instant first_call_at;  // of the current device
  };

  [[nodiscard]] FenceDevice& monitored() const { return monitor_->device(round_->device); }
  [[nodiscard]] const FenceDeviceConfig& device() const { return monitored().config(); }
  [[nodiscard]] Duration time_left() const;
  void begin_device();
  void prepare();
  void prepared(const ProcessResult& status);
  void cleared(const ProcessResult& result);
  void act();
  void check();
  void release_devices();
  void remember_to_switch_on(std::size_t device);
  void finish_unconfirmed();
  template <void (Fencer::*Next)()>
  void call_after(Duration delay);
  void give_poison();
  void hear_of_poison(const PoisonNews& news);
  void acted(const ProcessResult& raw);
  void checked(const ProcessResult& raw);
  void run_agent(const FenceDeviceConfig& by, std::string_view action, void (Fencer::*next)(const ProcessResult&));
  [[nodiscard]] bool tell(const FenceStep& step);
  [[nodiscard]] bool report_step(FenceStep::Kind kind);
  void next_level();
  void device_answered(FenceResult result, const std::string& reason);
  void finish(FenceResult result);
  void switch_on_later();
  void switch_on();
  void switched_on(const ProcessResult& raw);
  static int on_begin(sd_event_source* source, void* context);
  static int on_poison_timeout(sd_event_source* source, std::uint64_t when_us, void* context);

  ProcessRunner* runner_;
  sd_event* loop_;
  const Clock* clock_;
  const FencingConfig* config_;
  Poisoner* poisoner_;
  FenceMonitor* monitor_;
  std::unique_ptr<Round> round_;
  std::uint64_t rounds_ = 0;
  OnStep on_step_;                    // of the last round
  std::vector<std::size_t> off_;      // devices that are, or may be, off to reboot the partner; also of earlier rounds
  std::set<std::string> incomplete_;  // off, without completing their level; by name, to survive a reload
  std::unique_ptr<RunningProcess> running_;
  EventSource timer_;
};

}  // namespace hapair::agent
