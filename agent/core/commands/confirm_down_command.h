// hapair confirm-down. It counts as a confirmed fence, so it is refused while any evidence may speak against it.
#pragma once

#include <optional>
#include <string>

#include "agent/core/commands/command_result.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"
#include "heartbeat/local_health.h"

namespace hapair::agent {

class ConfirmDownCommand {
 public:
  ConfirmDownCommand(const EngineConfig& config, Outbox& out, const heartbeat::Strain& strain,
                     const InhibitionSet& inhibitions, PartnerTracker& partner, Pools& pools, PoolDriver& driver);

  CommandResult run(Instant now, const OperatorCommand& command);

 private:
  [[nodiscard]] std::optional<std::string> refusal(Instant now, const OperatorCommand& command) const;

  const EngineConfig& config_;
  Outbox& out_;
  const heartbeat::Strain& strain_;
  const InhibitionSet& inhibitions_;
  PartnerTracker& partner_;
  Pools& pools_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
