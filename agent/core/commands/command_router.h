// Checks what all commands have in common, runs the command, and answers it.
#pragma once

#include <string>

#include "agent/core/commands/cluster_commands.h"
#include "agent/core/commands/command_result.h"
#include "agent/core/commands/confirm_down_command.h"
#include "agent/core/commands/directive_commands.h"
#include "agent/core/commands/giveback_command.h"
#include "agent/core/commands/inhibition_commands.h"
#include "agent/core/commands/resource_commands.h"
#include "agent/core/commands/takeover_command.h"
#include "agent/core/flow/record_driver.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/placement/placement.h"
#include "agent/core/pool/pool_machine.h"
#include "agent/core/status/advisor.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class CommandRouter {
 public:
  CommandRouter(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const Pools& pools,
                const Placement& placement, RecordDriver& record, const Advisor& advisor, TakeoverCommand& takeover,
                GivebackCommand& giveback, ConfirmDownCommand& confirm_down, InhibitionCommands& inhibition_commands,
                ClusterCommands& cluster_commands, DirectiveCommands& directive_commands,
                ResourceCommands& resource_commands);

  void run(Instant now, const OperatorCommand& command);

 private:
  CommandResult dispatch(Instant now, const OperatorCommand& command);
  CommandResult reset_record(Instant now, const OperatorCommand& command);
  void refuse(Instant now, const OperatorCommand& command, const std::string& why);

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  const Pools& pools_;
  const Placement& placement_;
  RecordDriver& record_;
  const Advisor& advisor_;
  TakeoverCommand& takeover_;
  GivebackCommand& giveback_;
  ConfirmDownCommand& confirm_down_;
  InhibitionCommands& inhibition_commands_;
  ClusterCommands& cluster_commands_;
  DirectiveCommands& directive_commands_;
  ResourceCommands& resource_commands_;
};

}  // namespace hapair::agent
