// The I/O of the configured lease arbiter: the mailbox disks, Corosync, or none.
#pragma once

#include <functional>
#include <optional>

#include "agent/config/agent_config.h"
#include "agent/daemon/log_event.h"
#include "agent/proof/corosync/quorum_arbiter.h"
#include "agent/proof/mailbox/mailbox_arbiter.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class ArbiterService {
 public:
  // The references outlive this.
  ArbiterService(sd_event* loop, const Clock& clock, const AgentConfig& config, const MailboxArbiter::Parts& parts,
                 std::function<void(const Event&)> step, LogEvent log_event);

  void run(const RunBallot& ballot);
  void check_quorum();
  void watchdog_changed(const LeasePreconditions& watchdog);
  // Called every second.
  void poll();
  void describe(control::v1::StatusReply& reply);

 private:
  std::function<void(const Event&)> step_;
  std::optional<MailboxArbiter> mailbox_;
  std::optional<QuorumArbiter> quorum_;
};

}  // namespace hapair::agent
