// hapair maintenance, hapair disable and hapair enable
#pragma once

#include <optional>
#include <string>

#include "agent/core/commands/command_result.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class InhibitionCommands {
 public:
  InhibitionCommands(Outbox& out, const OwnershipStore& store, InhibitionSet& inhibitions,
                     const PartnerTracker& partner, const Pools& pools, PoolDriver& driver);

  CommandResult inhibit(Instant now, const OperatorCommand& command);
  CommandResult allow(Instant now, const OperatorCommand& command);

 private:
  [[nodiscard]] std::optional<std::string> refusal(const OperatorCommand& command) const;

  Outbox& out_;
  const OwnershipStore& store_;
  InhibitionSet& inhibitions_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  PoolDriver& driver_;
};

}  // namespace hapair::agent
