// Switches devices on again after a round: those with action reboot, and the outlets of a level that was not completed.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/core/devices/device_state.h"
#include "agent/core/devices/fence_steps.h"

namespace hapair::agent {

class PowerRestore {
 public:
  PowerRestore(const DeviceStates& devices, FenceOutputs& out) : devices_(devices), out_(out) {}

  // These have the device switched on later, if its action says so.
  void note_switched_off(std::size_t device);
  void note_found_off(Instant now, std::size_t device);
  // Resumes the power-ons that an earlier hapaird left pending. Unknown device names are ignored.
  void resume(const std::vector<std::string>& names);
  void forget(std::size_t device) { std::erase(off_, device); }
  // The device was switched off, but its level has more devices.
  void note_incomplete(const std::string& name) { incomplete_.insert(name); }
  // The fence is confirmed, so only devices with action reboot are switched on again.
  void on_confirmed();
  // Returns false if no level is incomplete.
  bool undo_incomplete_levels();
  // Schedules the power-on. The delay matters, because a power supply can ride through a short outage.
  void begin_at(Instant when);
  void pause() { due_.reset(); }
  void tick(Instant now);
  // `go_on` is false if a round waits. A call that failed is repeated at `retry_at`, after those of the other devices.
  void on_call_done(const CallResult& result, bool go_on, Instant retry_at);

  [[nodiscard]] bool calling() const { return calling_; }
  [[nodiscard]] bool at_rest() const { return off_.empty(); }
  // The names of the devices that are still to be switched on.
  [[nodiscard]] std::vector<std::string> pending() const;
  [[nodiscard]] std::optional<Instant> next_wakeup() const { return due_; }

 private:
  void add(std::size_t device);
  void call_next();

  const DeviceStates& devices_;
  FenceOutputs& out_;
  std::vector<std::size_t> off_;
  std::map<std::size_t, int> failures_;  // by device, since it was added to off_
  std::set<std::string> incomplete_;     // by name, to survive a reload
  std::optional<Instant> due_;
  bool calling_ = false;
};

}  // namespace hapair::agent
