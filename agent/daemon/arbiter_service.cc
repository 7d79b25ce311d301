#include "agent/daemon/arbiter_service.h"

#include <utility>

#include "agent/base/os/printable.h"

namespace hapair::agent {

ArbiterService::ArbiterService(sd_event* loop, const Clock& clock, const AgentConfig& config,
                               const MailboxArbiter::Parts& parts, std::function<void(const Event&)> step,
                               LogEvent log_event)
    : step_(std::move(step)) {
  if (config.arbiter == ArbiterKind::mailbox) {
    mailbox_.emplace(loop, config, parts, step_);
  } else if (config.arbiter == ArbiterKind::corosync) {
    auto trouble = [log = std::move(log_event)](const std::string& sentence) {
      if (!sentence.empty()) return log(Severity::warning, "corosync-trouble", sentence);
      log(Severity::notice, "corosync-well", "Corosync is healthy and all votes are present");
    };
    quorum_.emplace(loop, clock, config, parts.run_id,
                    QuorumArbiter::Events{.step = step_, .trouble = std::move(trouble)});
  }
}

void ArbiterService::run(const RunBallot& ballot) {
  if (mailbox_) mailbox_->run(ballot);
}

void ArbiterService::check_quorum() {
  if (quorum_) quorum_->look();
}

void ArbiterService::watchdog_changed(const LeasePreconditions& watchdog) {
  if (mailbox_) return mailbox_->watchdog_changed(watchdog);
  if (quorum_) return quorum_->watchdog_changed(watchdog);
  // Without leases the engine still uses the watchdog, to clear an earlier hapaird's deadline or to reset this node.
  step_(watchdog);
}

void ArbiterService::poll() {
  if (mailbox_) mailbox_->poll();
  if (quorum_) quorum_->poll_watch();
}

void ArbiterService::describe(control::v1::StatusReply& reply) {
  if (mailbox_) {
    for (std::string& trouble : mailbox_->troubles()) reply.add_mailbox_troubles(printable_line(trouble));
  }
  if (quorum_) {
    reply.set_quorum(printable_line(quorum_->text()));
    for (std::string& trouble : quorum_->troubles()) reply.add_quorum_troubles(printable_line(trouble));
  }
}

}  // namespace hapair::agent
