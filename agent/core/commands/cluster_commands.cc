#include "agent/core/commands/cluster_commands.h"

#include <expected>
#include <optional>

#include "agent/core/messages/cluster_messages.h"
#include "agent/core/messages/command_messages.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

ClusterCommands::ClusterCommands(Outbox& out, const PoisonState& poison, PartnerOwnership& ownership, Pools& pools,
                                 Placement& placement, PoolDriver& driver)
    : out_(out), poison_(poison), ownership_(ownership), pools_(pools), placement_(placement), driver_(driver) {}

CommandResult ClusterCommands::promote(Instant now, const OperatorCommand& command) {
  if (!names_one_pool(command)) return std::unexpected(out_.render(msg::Refusal{msg::Cause::no_such_pool}));
  const PoolIndex pool = command.pools.front();
  PoolMachine& machine = pools_[pool];
  if (poison_.pending()) return std::unexpected(out_.render(msg::Refusal{msg::Cause::poisoned}));
  if (machine.in(PoolState::failed))
    return std::unexpected(out_.render(pool, msg::PromotionAfterFailedStop{machine.reason()}));
  if (command.above.value() > kHighestKeptEpoch)
    return std::unexpected(out_.render(pool, msg::EpochOutOfRange{command.above}));
  const bool already = placement_.order(pool) == ClusterOrder::promoted &&
                       machine.in(PoolState::acquiring, PoolState::starting, PoolState::serving);
  if (!already) {
    placement_.promote(pool, command.length ? std::optional<Instant>(now + *command.length) : std::nullopt);
    ownership_.raise_epoch_floor(pool, command.above);
    machine.clear_failure();
    machine.open_decision(now, out_.new_decision());
    out_.log(now, pool, machine.decision(), msg::OrderReceived{.promote = true, .by = command.by});
  }
  return CommandReply{true, out_.render(pool, msg::PromotionAccepted{already}), machine.decision()};
}

CommandResult ClusterCommands::demote(Instant now, const OperatorCommand& command) {
  if (!names_one_pool(command)) return std::unexpected(out_.render(msg::Refusal{msg::Cause::no_such_pool}));
  const PoolIndex pool = command.pools.front();
  PoolMachine& machine = pools_[pool];
  if (placement_.order(pool) == ClusterOrder::promoted || machine.in(PoolState::failed)) {
    machine.open_decision(now, out_.new_decision());
    out_.log(now, pool, machine.decision(), msg::OrderReceived{.promote = false, .by = command.by});
  }
  placement_.demote(pool);
  if (machine.in(PoolState::failed)) driver_.fire(now, pool, PoolEvent::cluster_demote);
  return CommandReply{true, out_.render(pool, msg::DemotionAccepted{}), machine.decision()};
}

}  // namespace hapair::agent
