// Gives and reads signs of life on reserved disks (life_signs.h), and tells the engine whether mailbox disks work.
#pragma once

#include <functional>
#include <memory>

#include "agent/base/os/process.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/daemon/partner_link.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class SignService {
 public:
  // The references outlive this.
  SignService(const Clock& clock, ProcessRunner& runner, const AgentConfig& config, PartnerLink& link,
              std::function<void(const Event&)> step);

  void give();
  void read();
  // Called every second, and before a deadline is acted on.
  void poll_mailbox();

 private:
  [[nodiscard]] ProcessSpec call(const char* action) const;

  const Clock& clock_;
  ProcessRunner& runner_;
  const AgentConfig& config_;
  PartnerLink& link_;
  std::function<void(const Event&)> step_;
  std::unique_ptr<RunningProcess> giving_;
  std::unique_ptr<RunningProcess> reading_;
  MailboxSeen mailbox_;
};

}  // namespace hapair::agent
