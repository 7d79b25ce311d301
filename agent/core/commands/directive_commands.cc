#include "agent/core/commands/directive_commands.h"

#include <utility>

#include "agent/core/messages/command_messages.h"
#include "agent/core/messages/directive_messages.h"

namespace hapair::agent {

DirectiveCommands::DirectiveCommands(const EngineConfig& config, Outbox& out, const OwnershipStore& store,
                                     const InhibitionSet& inhibitions, DirectiveSet& directives,
                                     const PartnerTracker& partner, Pools& pools, PoolDriver& driver,
                                     TakeoverCommand& takeover, GivebackCommand& giveback)
    : config_(config),
      out_(out),
      store_(store),
      inhibitions_(inhibitions),
      directives_(directives),
      partner_(partner),
      pools_(pools),
      driver_(driver),
      takeover_(takeover),
      giveback_(giveback) {}

CommandResult DirectiveCommands::set(Instant now, const OperatorCommand& command, std::uint32_t mask,
                                     std::uint32_t value) {
  const auto pool = pool_of(command);
  if (!pool) return std::unexpected(pool.error());
  if (value != 0 && partner_too_old())
    return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::partner_too_old}));
  if (value == Directive::kStopped && inhibitions_.any_maintenance())
    return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::node_in_maintenance}));
  PoolMachine& machine = pools_[*pool];
  const bool moving =
      machine.in(PoolState::serving)
          ? !machine.sequence().steady()
          : !machine.at_rest() && !machine.in(PoolState::probing, PoolState::released, PoolState::asking);
  if (value == Directive::kMaintenance && moving)
    return std::unexpected(out_.render(*pool, msg::PoolMoving{machine.state(), machine.reason()}));
  if (command.kind == OperatorCommand::Kind::start_pool && !machine.disk_refused()) machine.clear_failure();
  std::string text = directives_.set(now, *pool, mask, value, command.by);
  if (value != 0 && config_.policy.queries_power && !partner_.responds())
    text += ". " + out_.render(*pool, msg::UnknownToPartner{});
  driver_.apply_maintenance(now);
  return CommandReply{true, std::move(text), 0};
}

// The pool is pinned only if the move can begin.
CommandResult DirectiveCommands::move(Instant now, const OperatorCommand& command) {
  const auto pool = pool_of(command);
  if (!pool) return std::unexpected(pool.error());
  const auto here = node_of(command);
  if (!here) return std::unexpected(here.error());
  if (partner_too_old()) return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::partner_too_old}));
  if (inhibitions_.any_maintenance())
    return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::node_in_maintenance}));
  if (inhibitions_.stopped(*pool))
    return std::unexpected(out_.render(*pool, msg::Obstructed{msg::Obstacle::pool_stopped}));
  const bool served_there = partner_.responds() && partner_.view() && partner_.pool(*pool)->state == PoolState::serving;
  CommandResult result = CommandReply{true, "", 0};
  if (*here ? !pools_[*pool].in(PoolState::serving) : !served_there)
    result = *here ? takeover_.run(now, command) : giveback_.run(now, command);
  if (!result) return result;
  const bool lower = *here == (config_.own_side() == ccm::PairSide::lower);
  result->text =
      directives_.set(now, *pool, Directive::kPins, lower ? Directive::kPinLower : Directive::kPinUpper, command.by);
  return result;
}

CommandResult DirectiveCommands::standby(Instant now, const OperatorCommand& command, bool on) {
  const auto here = node_of(command);
  if (!here) return std::unexpected(here.error());
  const StandbyDirectives& current = store_.wanted().standby;
  if (on && partner_too_old()) return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::partner_too_old}));
  if (on && inhibitions_.any_maintenance())
    return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::node_in_maintenance}));
  if (on && (*here ? current.partner : current.own).has(Directive::kStandby))
    return std::unexpected(out_.render(msg::Obstructed{msg::Obstacle::both_in_standby}));
  return CommandReply{true, directives_.set_standby(now, *here, on, command.by), 0};
}

std::expected<PoolIndex, std::string> DirectiveCommands::pool_of(const OperatorCommand& command) const {
  if (command.pools.size() == 1 && command.pools.front() < pools_.size()) return command.pools.front();
  return std::unexpected(out_.render(msg::Refusal{msg::Cause::no_such_pool}));
}

std::expected<bool, std::string> DirectiveCommands::node_of(const OperatorCommand& command) const {
  if (command.node.empty() || command.node == config_.self.view()) return true;
  if (command.node == config_.partner.view()) return false;
  return std::unexpected(out_.render(msg::NoSuchNode{command.node}));
}

}  // namespace hapair::agent
