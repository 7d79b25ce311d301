#include "agent/core/commands/command_router.h"

#include <algorithm>
#include <cstdint>
#include <expected>
#include <utility>

#include "agent/core/messages/command_messages.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

CommandRouter::CommandRouter(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const Pools& pools,
                             const Placement& placement, RecordDriver& record, const Advisor& advisor,
                             TakeoverCommand& takeover, GivebackCommand& giveback, ConfirmDownCommand& confirm_down,
                             InhibitionCommands& inhibition_commands, ClusterCommands& cluster_commands,
                             DirectiveCommands& directive_commands, ResourceCommands& resource_commands)
    : config_(config),
      out_(out),
      lifecycle_(lifecycle),
      pools_(pools),
      placement_(placement),
      record_(record),
      advisor_(advisor),
      takeover_(takeover),
      giveback_(giveback),
      confirm_down_(confirm_down),
      inhibition_commands_(inhibition_commands),
      cluster_commands_(cluster_commands),
      directive_commands_(directive_commands),
      resource_commands_(resource_commands) {}

void CommandRouter::run(Instant now, const OperatorCommand& command) {
  if (CommandResult result = dispatch(now, command)) {
    out_.reply(std::move(*result));
  } else {
    refuse(now, command, result.error());
  }
  out_.tag_events("by", command.by);
}

CommandResult CommandRouter::dispatch(Instant now, const OperatorCommand& command) {
  using Kind = OperatorCommand::Kind;
  const Kind kind = command.kind;
  if (!placement_.supports(kind)) return std::unexpected(out_.render(msg::Unsupported{kind}));
  if (lifecycle_.offline() && kind != Kind::reset_record && kind != Kind::allow) {
    return std::unexpected(out_.render(msg::NodeOffline{advisor_.node_reason()}));
  }
  const bool takes_pools =
      kind == Kind::takeover || kind == Kind::confirm_down || kind == Kind::promote || kind == Kind::move_pool;
  if (takes_pools && lifecycle_.shutting_down())
    return std::unexpected(out_.render(msg::Refusal{msg::Cause::shutting_down}));
  switch (kind) {
    case Kind::takeover:
      return takeover_.run(now, command);
    case Kind::giveback:
      return giveback_.run(now, command);
    case Kind::confirm_down:
      return confirm_down_.run(now, command);
    case Kind::inhibit:
      return inhibition_commands_.inhibit(now, command);
    case Kind::allow:
      return inhibition_commands_.allow(now, command);
    case Kind::promote:
      return cluster_commands_.promote(now, command);
    case Kind::demote:
      return cluster_commands_.demote(now, command);
    case Kind::stop_pool:
    case Kind::start_pool:
      return directive_commands_.set(now, command, Directive::kStopped,
                                     kind == Kind::stop_pool ? Directive::kStopped : 0);
    case Kind::maintain_pool:
    case Kind::resume_pool:
      return directive_commands_.set(now, command, Directive::kMaintenance,
                                     kind == Kind::maintain_pool ? Directive::kMaintenance : 0);
    case Kind::move_pool:
      return directive_commands_.move(now, command);
    case Kind::clear_pool:
      return directive_commands_.set(now, command, Directive::kPins, 0);
    case Kind::standby_on:
    case Kind::standby_off:
      return directive_commands_.standby(now, command, kind == Kind::standby_on);
    case Kind::restart_resource:
    case Kind::cleanup_resource:
      return resource_commands_.run(now, command);
    case Kind::reset_record:
      break;
  }
  return reset_record(now, command);
}

CommandResult CommandRouter::reset_record(Instant now, const OperatorCommand& command) {
  if (!lifecycle_.offline()) return std::unexpected(out_.render(msg::Refusal{msg::Cause::record_valid}));
  if (lifecycle_.pool_dropped()) return std::unexpected(out_.render(msg::ConfigurationInvalid{advisor_.node_reason()}));
  const std::uint64_t decision = record_.discard(now, command.by);
  return CommandReply{true, out_.render(msg::ResetAccepted{}), decision};
}

// The event carries the pools' states, from which `hapair why` derives what would have had to differ.
void CommandRouter::refuse(Instant now, const OperatorCommand& command, const std::string& why) {
  msg::CommandRefused refused{command, why};
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (command.pools.empty() || std::ranges::count(command.pools, i) != 0)
      refused.pools.emplace_back(config_.pools[i].name, pools_[i].state());
  }
  const std::uint64_t decision = out_.new_decision();
  out_.log(now, decision, refused);
  out_.reply({false, why, decision});
}

}  // namespace hapair::agent
