// Connects the engine to the arbiter `corosync`: reports quorum checks and the other preconditions of leases.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/proof/corosync/quorum_watch.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class QuorumArbiter {
 public:
  struct Events {
    // Called from the event loop, and from inside watchdog_changed() and poll_watch().
    std::function<void(const Event&)> step;
    // Called when the problem with Corosync changes. The text is empty if there is none.
    std::function<void(const std::string&)> trouble;
  };
  // `run_id` identifies this run of hapaird.
  QuorumArbiter(sd_event* loop, const Clock& clock, const AgentConfig& config, std::uint64_t run_id, Events events);

  void look() { watch_.look(); }
  void watchdog_changed(const LeasePreconditions& watchdog);
  // Call about once a second, because a hung Corosync causes no event.
  void poll_watch() { take(); }
  [[nodiscard]] std::vector<std::string> troubles() const;
  // For example "quorate, 3 of 3 votes, ...". Empty before the first check.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  void take();

  const Clock* clock_;
  Events events_;
  QuorumWatch watch_;
  LeasePreconditions preconditions_;  // as last reported to the engine
  std::string trouble_;
  std::string text_;
  EventSource news_;
};

}  // namespace hapair::agent
