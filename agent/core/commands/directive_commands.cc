#include "agent/core/commands/directive_commands.h"

#include <utility>

#include "agent/core/commands/giveback_command.h"
#include "agent/core/commands/takeover_command.h"
#include "agent/core/messages/directive_messages.h"

namespace hapair::agent {

namespace {

// Returns true if the command names this node, and false if it names the partner.
std::expected<bool, std::string> node_of(const CommandCall& call) {
  const auto& [view, out, driver, now, command] = call;
  if (command.node.empty() || command.node == view.config.self.view()) return true;
  if (command.node == view.config.partner.view()) return false;
  return call.refuse(msg::NoSuchNode{command.node});
}

}  // namespace

CommandResult set_directive(const CommandCall& call, DirectiveSet& directives, std::uint32_t mask,
                            std::uint32_t value) {
  const auto& [view, out, driver, now, command] = call;
  if (!call.names_one_pool()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
  const PoolIndex pool = command.pools.front();
  if (value != 0 && view.partner.too_old()) return call.refuse(msg::Obstructed{msg::Obstacle::partner_too_old});
  if (value == Directive::kStopped && view.inhibitions.any_maintenance())
    return call.refuse(msg::Obstructed{msg::Obstacle::node_in_maintenance});
  const PoolMachine& machine = view.pools[pool];
  const bool moving =
      machine.in(PoolState::serving)
          ? !machine.sequence().steady()
          : !machine.at_rest() && !machine.in(PoolState::probing, PoolState::released, PoolState::asking);
  if (value == Directive::kMaintenance && moving)
    return call.refuse(pool, msg::PoolMoving{machine.state(), machine.reason()});
  if (command.kind == OperatorCommand::Kind::start_pool && !machine.disk_refused()) driver.clear_failure(pool);
  std::string text = directives.set(now, pool, mask, value, command.by);
  if (value != 0 && view.config.policy.queries_power && !view.partner.responds())
    text += ". " + out.render(pool, msg::UnknownToPartner{});
  driver.apply_maintenance(now);
  return CommandReply{true, std::move(text), 0};
}

// The pool is pinned only if the move can begin.
CommandResult move_pool(const CommandCall& call, DirectiveSet& directives, FenceCoordinator& fence,
                        PlannedMoves& moves) {
  const auto& [view, out, driver, now, command] = call;
  if (!call.names_one_pool()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
  const PoolIndex pool = command.pools.front();
  const auto here = node_of(call);
  if (!here) return std::unexpected(here.error());
  if (view.partner.too_old()) return call.refuse(msg::Obstructed{msg::Obstacle::partner_too_old});
  if (view.inhibitions.any_maintenance()) return call.refuse(msg::Obstructed{msg::Obstacle::node_in_maintenance});
  if (view.inhibitions.stopped(pool)) return call.refuse(pool, msg::Obstructed{msg::Obstacle::pool_stopped});
  const bool served_there =
      view.partner.responds() && view.partner.view() && view.partner.pool(pool)->state == PoolState::serving;
  CommandResult result = CommandReply{true, "", 0};
  if (*here ? !view.pools[pool].in(PoolState::serving) : !served_there)
    result = *here ? take_over(call, fence) : give_back(call, moves);
  if (!result) return result;
  const bool lower = *here == (view.config.own_side() == ccm::PairSide::lower);
  result->text =
      directives.set(now, pool, Directive::kPins, lower ? Directive::kPinLower : Directive::kPinUpper, command.by);
  return result;
}

CommandResult set_standby(const CommandCall& call, DirectiveSet& directives, bool on) {
  const auto& [view, out, driver, now, command] = call;
  const auto here = node_of(call);
  if (!here) return std::unexpected(here.error());
  const StandbyDirectives& current = view.store.wanted().standby;
  if (on && view.partner.too_old()) return call.refuse(msg::Obstructed{msg::Obstacle::partner_too_old});
  if (on && view.inhibitions.any_maintenance()) return call.refuse(msg::Obstructed{msg::Obstacle::node_in_maintenance});
  if (on && (*here ? current.partner : current.own).has(Directive::kStandby))
    return call.refuse(msg::Obstructed{msg::Obstacle::both_in_standby});
  return CommandReply{true, directives.set_standby(now, *here, on, command.by), 0};
}

}  // namespace hapair::agent
