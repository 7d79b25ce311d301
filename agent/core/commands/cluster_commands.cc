#include "agent/core/commands/cluster_commands.h"

#include <expected>
#include <optional>

#include "agent/core/messages/cluster_messages.h"

namespace hapair::agent {

CommandResult promote(const CommandCall& call, Placement& placement, PartnerOwnership& ownership) {
  const auto& [view, out, driver, now, command] = call;
  if (!call.names_one_pool()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
  const PoolIndex pool = command.pools.front();
  const PoolMachine& machine = view.pools[pool];
  if (view.poison.pending()) return call.refuse(msg::Refusal{msg::Cause::poisoned});
  if (machine.in(PoolState::failed)) return call.refuse(pool, msg::PromotionAfterFailedStop{machine.reason()});
  if (command.above.value() > kHighestKeptEpoch) return call.refuse(pool, msg::EpochOutOfRange{command.above});
  const bool already = placement.order(pool) == ClusterOrder::promoted &&
                       machine.in(PoolState::acquiring, PoolState::starting, PoolState::serving);
  if (!already) {
    placement.promote(pool, command.length ? std::optional<Instant>(now + *command.length) : std::nullopt);
    ownership.raise_epoch_floor(pool, command.above);
    driver.clear_failure(pool);
    driver.open_decision(now, pool, out.new_decision());
    out.log(now, pool, machine.decision(), msg::OrderReceived{.promote = true, .by = command.by});
  }
  return CommandReply{true, out.render(pool, msg::PromotionAccepted{already}), machine.decision()};
}

CommandResult demote(const CommandCall& call, Placement& placement) {
  const auto& [view, out, driver, now, command] = call;
  if (!call.names_one_pool()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
  const PoolIndex pool = command.pools.front();
  const PoolMachine& machine = view.pools[pool];
  if (placement.order(pool) == ClusterOrder::promoted || machine.in(PoolState::failed)) {
    driver.open_decision(now, pool, out.new_decision());
    out.log(now, pool, machine.decision(), msg::OrderReceived{.promote = false, .by = command.by});
  }
  placement.demote(pool);
  if (machine.in(PoolState::failed)) driver.fire(now, pool, PoolEvent::cluster_demote);
  return CommandReply{true, out.render(pool, msg::DemotionAccepted{}), machine.decision()};
}

}  // namespace hapair::agent
