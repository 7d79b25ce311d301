#include "agent/core/commands/resource_commands.h"

#include <algorithm>

#include "agent/core/messages/command_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/move_messages.h"

namespace hapair::agent {

ResourceCommands::ResourceCommands(const EngineConfig& config, Outbox& out, const InhibitionSet& inhibitions,
                                   Pools& pools, StandbyProbe& standby, PlannedMoves& moves, PoolDriver& driver,
                                   const PoolChanger& changer, ResetLimit& resets)
    : config_(config),
      out_(out),
      inhibitions_(inhibitions),
      pools_(pools),
      standby_(standby),
      moves_(moves),
      driver_(driver),
      changer_(changer),
      resets_(resets) {}

CommandResult ResourceCommands::run(Instant now, const OperatorCommand& command) {
  if (command.pools.size() != 1 || command.pools.front() >= pools_.size())
    return std::unexpected(out_.render(msg::Refusal{msg::Cause::no_such_pool}));
  const PoolIndex pool = command.pools.front();
  const std::vector<ResourcePlan>& plan = config_.pools[pool].resources;
  const auto resource =
      static_cast<std::size_t>(std::ranges::find(plan, command.resource, &ResourcePlan::name) - plan.begin());
  if (resource == plan.size()) return std::unexpected(out_.render(pool, msg::NoSuchResource{command.resource}));
  if (changer_.active()) return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::reloading}));
  PoolMachine& machine = pools_[pool];
  const bool restart = command.kind == OperatorCommand::Kind::restart_resource;
  if (restart && inhibitions_.stopped(pool))
    return std::unexpected(out_.render(pool, msg::Obstructed{msg::Obstacle::pool_stopped}));
  if (restart && !machine.in(PoolState::serving))
    return std::unexpected(out_.render(pool, msg::NotServedHere{machine.state(), machine.reason()}));
  if (restart && !machine.sequence().steady())
    return std::unexpected(out_.render(pool, msg::Refusal{msg::Cause::resource_restarting}));
  const std::uint64_t decision = out_.new_decision();
  const msg::ResourceCommandRun message{restart, command.resource, command.by};
  out_.log(now, pool, decision, message);
  if (restart) {
    machine.open_decision(now, decision);
    driver_.fire(now, pool,
                 machine.with_sequence(now, [&](PoolSequence& sequence) { return sequence.restart(now, resource); }));
  } else {
    clean_up(now, {pool, resource});
  }
  return CommandReply{true, out_.render(pool, message).text, decision};
}

// A failure of the pool keeps the resource from being tried, so that goes too.
void ResourceCommands::clean_up(Instant now, ResourceId id) {
  PoolMachine& machine = pools_[id.pool];
  machine.with_sequence(now, [id](PoolSequence& sequence) { return sequence.clear_restarts(id.resource); });
  if (!machine.disk_refused()) machine.clear_failure();
  moves_.forget_failed_moves(id.pool);
  resets_.clear(id.pool);
  standby_.hurry(id.pool);
  if (machine.in(PoolState::failed)) driver_.fire(now, id.pool, PoolEvent::retry_stop);
}

}  // namespace hapair::agent
