#include "agent/core/commands/command_router.h"

#include <algorithm>
#include <utility>

#include "agent/core/commands/accept_storage_command.h"
#include "agent/core/commands/cluster_commands.h"
#include "agent/core/commands/confirm_down_command.h"
#include "agent/core/commands/directive_commands.h"
#include "agent/core/commands/giveback_command.h"
#include "agent/core/commands/inhibition_commands.h"
#include "agent/core/commands/resource_commands.h"
#include "agent/core/commands/takeover_command.h"
#include "agent/core/flow/startup.h"
#include "agent/core/messages/cluster_messages.h"
#include "agent/core/status/advisor.h"

namespace hapair::agent {

namespace {

CommandResult reset_record(const CommandCall& call, EngineState& state) {
  if (!state.lifecycle.offline()) return call.refuse(msg::Refusal{msg::Cause::record_valid});
  if (state.lifecycle.pool_dropped()) return call.refuse(msg::ConfigurationInvalid{node_reason(state)});
  const std::uint64_t decision = discard_record(state, call.driver, call.now, call.command.by);
  return CommandReply{true, call.out.render(msg::ResetAccepted{}), decision};
}

CommandResult dispatch(const CommandCall& call, EngineState& state, StandbyProbe& standby, StorageKeeper& keeper,
                       bool reloading) {
  using Kind = OperatorCommand::Kind;
  const Kind kind = call.command.kind;
  if (!state.placement().supports(kind)) return call.refuse(msg::Unsupported{kind});
  if (state.lifecycle.offline() && kind != Kind::reset_record && kind != Kind::allow)
    return call.refuse(msg::NodeOffline{node_reason(state)});
  const bool takes_pools =
      kind == Kind::takeover || kind == Kind::confirm_down || kind == Kind::promote || kind == Kind::move_pool;
  if (takes_pools && state.lifecycle.shutting_down()) return call.refuse(msg::Refusal{msg::Cause::shutting_down});
  switch (kind) {
    case Kind::takeover:
      return take_over(call, state.fence);
    case Kind::giveback:
      return give_back(call, state.moves);
    case Kind::confirm_down:
      return confirm_down(call, state.partner, state.history);
    case Kind::inhibit:
      return inhibit(call, state.inhibitions);
    case Kind::allow:
      return allow(call, state.inhibitions);
    case Kind::promote:
      return promote(call, state.placement(), state.ownership);
    case Kind::demote:
      return demote(call, state.placement());
    case Kind::stop_pool:
    case Kind::start_pool:
      return set_directive(call, state.directives, Directive::kStopped,
                           kind == Kind::stop_pool ? Directive::kStopped : 0);
    case Kind::maintain_pool:
    case Kind::resume_pool:
      return set_directive(call, state.directives, Directive::kMaintenance,
                           kind == Kind::maintain_pool ? Directive::kMaintenance : 0);
    case Kind::move_pool:
      return move_pool(call, state.directives, state.fence, state.moves);
    case Kind::clear_pool:
      return set_directive(call, state.directives, Directive::kPins, 0);
    case Kind::standby_on:
    case Kind::standby_off:
      return set_standby(call, state.directives, kind == Kind::standby_on);
    case Kind::restart_resource:
      return restart_resource(call, reloading);
    case Kind::cleanup_resource:
      return clean_up_resource(call, reloading, state.moves, state.resets, standby);
    case Kind::accept_storage:
      return accept_storage(call, keeper, reloading);
    case Kind::reset_record:
      break;
  }
  return reset_record(call, state);
}

// Logs the pools' states with the refusal, so that `hapair why` can explain what prevented the command.
CommandReply log_refusal(const CommandCall& call, const Refused& refusal) {
  const auto& [view, out, driver, now, command] = call;
  msg::CommandRefused refused{command, refusal.why};
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    if (command.pools.empty() || std::ranges::count(command.pools, i) != 0)
      refused.pools.emplace_back(view.config.pools[i].name, view.pools[i].state());
  }
  const std::uint64_t decision = out.new_decision();
  out.log(now, decision, refused);
  return {.accepted = false, .text = refusal.why, .decision = decision, .retry = refusal.passes};
}

}  // namespace

void run_command(const CommandCall& call, EngineState& state, StandbyProbe& standby, StorageKeeper& keeper,
                 bool reloading) {
  call.out.name_options(!call.command.without_options);
  CommandResult result = dispatch(call, state, standby, keeper, reloading);
  call.out.name_options(true);
  call.out.reply(result ? std::move(*result) : log_refusal(call, result.error()));
  call.out.tag_events("by", call.command.by);
  call.out.tag_events("operation", std::string(msg::name_of(call.command)));
}

}  // namespace hapair::agent
