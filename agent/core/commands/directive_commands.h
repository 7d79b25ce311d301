// hapair pool and hapair standby. They change a directive, which both nodes then follow.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "agent/core/commands/command_result.h"
#include "agent/core/commands/giveback_command.h"
#include "agent/core/commands/takeover_command.h"
#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/directive_set.h"
#include "agent/core/node/inhibition_set.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/pool/pool_machine.h"

namespace hapair::agent {

class DirectiveCommands {
 public:
  DirectiveCommands(const EngineConfig& config, Outbox& out, const OwnershipStore& store,
                    const InhibitionSet& inhibitions, DirectiveSet& directives, const PartnerTracker& partner,
                    Pools& pools, PoolDriver& driver, TakeoverCommand& takeover, GivebackCommand& giveback);

  // Gives the pool's flags in `mask` that value.
  CommandResult set(Instant now, const OperatorCommand& command, std::uint32_t mask, std::uint32_t value);
  CommandResult move(Instant now, const OperatorCommand& command);
  CommandResult standby(Instant now, const OperatorCommand& command, bool on);

 private:
  [[nodiscard]] std::expected<PoolIndex, std::string> pool_of(const OperatorCommand& command) const;
  // True for this node.
  [[nodiscard]] std::expected<bool, std::string> node_of(const OperatorCommand& command) const;
  [[nodiscard]] bool partner_too_old() const { return partner_.view() && !partner_.view()->extended; }

  const EngineConfig& config_;
  Outbox& out_;
  const OwnershipStore& store_;
  const InhibitionSet& inhibitions_;
  DirectiveSet& directives_;
  const PartnerTracker& partner_;
  Pools& pools_;
  PoolDriver& driver_;
  TakeoverCommand& takeover_;
  GivebackCommand& giveback_;
};

}  // namespace hapair::agent
