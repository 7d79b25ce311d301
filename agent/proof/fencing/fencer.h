// Carries out what FenceRounds decides: runs the devices' programs, gives poison orders, and keeps the timer.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <memory>
#include <optional>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "agent/config/policy_config.h"
#include "agent/core/devices/fence_rounds.h"
#include "agent/core/model/model.h"
#include "agent/proof/fencing/fence_monitor.h"
#include "agent/proof/fencing/poisoner.h"
#include "agent/proof/fencing/power_on_record.h"
#include "ccm/base/ids.h"

namespace hapair::agent {

class Fencer {
 public:
  using OnStep = std::function<void(const FenceStep&)>;
  using Done = std::function<void(FenceReport)>;
  // Starts a sync of the event log, and returns a function that tells whether it has finished.
  using SyncEvents = std::function<std::function<bool()>()>;

  // All arguments must outlive this.
  Fencer(ProcessRunner& runner, sd_event* loop, const Clock& clock, const FencingConfig& config, Poisoner& poisoner,
         FenceMonitor& monitor, SyncEvents sync_events = {});

  // Call only while idle. Both callbacks run from the loop, never from inside a member. `done` is called once, and may
  // call fence(). `on_step` may still be called after `done`, until the next fence().
  void fence(const NodeName& target, OnStep on_step, Done done, StartFence how = {});
  // See FenceRounds. These may be called from `on_step`.
  void abandon();
  void cancel(bool withdraw_poison);
  void restore(int level, OnStep on_step);
  void undo_incomplete_levels();
  // Switches on the devices that `record` lists, and then keeps `record` up to date. `record` must outlive this.
  void resume_power_on(PowerOnRecord& record, OnStep on_step);

  [[nodiscard]] bool idle() const { return rounds_.idle(); }
  // True if idle and no device is waiting to be switched on, so the configuration may change.
  [[nodiscard]] bool at_rest() const { return rounds_.at_rest() && !running_; }
  // When the last power-on ended.
  [[nodiscard]] Instant switched_on_at() const { return switched_on_at_; }

 private:
  struct Sync {
    std::function<bool()> done;
    Instant until;
  };

  void carry_out();
  void run(const RunCall& call);
  void give_poison();
  void switch_when_synced();
  void finish_step();

  ProcessRunner* runner_;
  sd_event* loop_;
  const Clock* clock_;
  Poisoner* poisoner_;
  FenceMonitor* monitor_;
  PowerOnRecord* record_ = nullptr;
  SyncEvents sync_events_;
  FenceRounds rounds_;
  OnStep on_step_;  // from the last round
  Done done_;
  std::optional<Sync> sync_;
  std::unique_ptr<RunningProcess> running_;
  Instant switched_on_at_;
  EventSource timer_;
  bool carrying_out_ = false;
};

}  // namespace hapair::agent
