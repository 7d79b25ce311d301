// Connects the engine with the mailbox disks, and tracks the other preconditions of its leases.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/core/engine.h"
#include "agent/proof/mailbox/ownership_disks.h"
#include "ccm/base/time.h"
#include "ccm/wire/mac.h"

namespace hapair::agent {

class MailboxArbiter {
 public:
  struct Parts {
    std::uint64_t run_id = 0;  // identifies this run of hapaird
    ccm::Key pair_key{};
  };
  // `step` is called from the loop, and from within watchdog_changed() but no other member.
  MailboxArbiter(sd_event* loop, const AgentConfig& config, const Parts& parts, std::function<void(const Event&)> step);

  void run(const RunBallot& command);
  void watchdog_changed(const LeasePreconditions& watchdog);
  // Call about once a second. Reads the disks to learn their area IDs, and so that an idle node notices a failure.
  void poll();
  [[nodiscard]] std::vector<std::string> troubles() const { return disks_->troubles(); }

 private:
  void seen();

  std::function<void(const Event&)> step_;
  ccm::SystemRandom random_;
  LeasePreconditions preconditions_;  // as last sent to the engine
  std::size_t pools_;
  std::unique_ptr<OwnershipDisks> disks_;
};

// How long a request may take before its disk counts as silent. Several such deadlines fit into one lease.
Duration disk_deadline(const AgentConfig& config);

}  // namespace hapair::agent
