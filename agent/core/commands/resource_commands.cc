#include "agent/core/commands/resource_commands.h"

#include <algorithm>
#include <vector>

#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/move_messages.h"

namespace hapair::agent {

namespace {

std::expected<ResourceId, std::string> named_resource(const CommandCall& call, bool reloading) {
  if (!call.names_one_pool()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
  const PoolIndex pool = call.command.pools.front();
  const std::vector<ResourcePlan>& plan = call.view.config.pools[pool].resources;
  const auto found = std::ranges::find(plan, call.command.resource, &ResourcePlan::name);
  if (found == plan.end()) return call.refuse(pool, msg::NoSuchResource{call.command.resource});
  if (reloading) return call.refuse(msg::Obstructed{msg::Obstacle::reloading});
  return ResourceId{pool, static_cast<std::size_t>(found - plan.begin())};
}

CommandReply accept(const CommandCall& call, PoolIndex pool, bool restart) {
  const std::uint64_t decision = call.out.new_decision();
  const msg::ResourceCommandRun message{restart, call.command.resource, call.command.by};
  call.out.log(call.now, pool, decision, message);
  return {true, call.out.render(pool, message).text, decision};
}

}  // namespace

CommandResult restart_resource(const CommandCall& call, bool reloading) {
  const auto id = named_resource(call, reloading);
  if (!id) return std::unexpected(id.error());
  const PoolMachine& machine = call.view.pools[id->pool];
  if (call.view.inhibitions.stopped(id->pool))
    return call.refuse(id->pool, msg::Obstructed{msg::Obstacle::pool_stopped});
  if (!machine.in(PoolState::serving))
    return call.refuse(id->pool, msg::NotServedHere{machine.state(), machine.reason()});
  if (!machine.sequence().steady()) return call.refuse(id->pool, msg::Refusal{msg::Cause::resource_restarting});
  CommandReply reply = accept(call, id->pool, true);
  call.driver.open_decision(call.now, id->pool, reply.decision);
  call.driver.run_sequence(call.now, id->pool,
                           [&](PoolSequence& sequence) { return sequence.restart(call.now, id->resource); });
  return reply;
}

// Also clears the pool's failure, which would otherwise keep the resource from being started.
CommandResult clean_up_resource(const CommandCall& call, bool reloading, PlannedMoves& moves, ResetLimit& resets,
                                StandbyProbe& standby) {
  const auto id = named_resource(call, reloading);
  if (!id) return std::unexpected(id.error());
  const PoolMachine& machine = call.view.pools[id->pool];
  CommandReply reply = accept(call, id->pool, false);
  call.driver.run_sequence(call.now, id->pool,
                           [&](PoolSequence& sequence) { return sequence.clear_restarts(id->resource); });
  if (!machine.disk_refused()) call.driver.clear_failure(id->pool);
  moves.forget_failed_moves(id->pool);
  resets.clear(id->pool);
  standby.hurry(id->pool);
  if (machine.in(PoolState::failed)) call.driver.fire(call.now, id->pool, PoolEvent::retry_stop);
  return reply;
}

}  // namespace hapair::agent
