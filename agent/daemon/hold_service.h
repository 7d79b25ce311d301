// Stores the reasons and time limits of holds, and ends a hold when its time has passed.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include "agent/base/state/state_store.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/daemon/log_event.h"
#include "agent/health/holds/hold_file.h"
#include "agent/health/holds/hold_notes.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class HoldService {
 public:
  struct Outputs {
    std::function<CommandReply(const OperatorCommand&)> command;
    LogEvent log_event;
  };

  // The references outlive this.
  HoldService(sd_event* loop, const Clock& clock, const AgentConfig& config, BootId boot_id, Outputs outputs);

  void start();
  // Why the command must not reach the engine. Empty if it may.
  [[nodiscard]] std::string refusal(const OperatorCommand& command) const;
  // Call for each command that the engine has accepted.
  void on_command(const OperatorCommand& command);
  void take_from_partner(const control::v1::NodeReport& report);
  // Call every second.
  void poll(const control::v1::StatusReply& status);

  [[nodiscard]] const HoldNoteMap& notes() const { return notes_.all(); }

 private:
  void end_hold(const HoldKey& key);
  void store();
  [[nodiscard]] ClockReading clocks() const { return {boot_id_, clock_.now(), clock_.wall_us()}; }

  sd_event* loop_;
  const Clock& clock_;
  const AgentConfig& config_;
  BootId boot_id_;
  Outputs outputs_;
  HoldNotes notes_;
  std::set<HoldKey> active_;
  Instant expiry_from_;  // no hold is ended before this time
  bool partner_alive_ = false;
  bool write_failed_ = false;
  std::uint64_t generation_ = 0;
  std::optional<StateWriter> writer_;  // created for the first hold
};

}  // namespace hapair::agent
