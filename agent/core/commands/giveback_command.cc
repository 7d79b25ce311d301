#include "agent/core/commands/giveback_command.h"

#include <cstdint>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/messages/command_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/messages/move_messages.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

GivebackCommand::GivebackCommand(const EngineConfig& config, Outbox& out, const InhibitionSet& inhibitions,
                                 const Pools& pools, PlannedMoves& moves, PoolDriver& driver)
    : config_(config), out_(out), inhibitions_(inhibitions), pools_(pools), moves_(moves), driver_(driver) {}

CommandResult GivebackCommand::run(Instant now, const OperatorCommand& command) {
  std::vector<PoolIndex> chosen = command.pools;
  for (PoolIndex i = 0; command.pools.empty() && i < pools_.size(); ++i) {
    if (!inhibitions_.prefers_here(i) && pools_[i].in(PoolState::serving)) chosen.push_back(i);
  }
  if (chosen.empty()) return std::unexpected(out_.render(msg::Refusal{msg::Cause::nothing_to_give_back}));
  for (const PoolIndex pool : chosen) {
    if (pool >= pools_.size()) return std::unexpected(out_.render(msg::Refusal{msg::Cause::no_such_pool}));
    if (auto why = moves_.giveback_refusal(pool, command.ignore_vetoes)) return std::unexpected(std::move(*why));
    if (command.kind == OperatorCommand::Kind::giveback && inhibitions_.pinned_to(pool) == config_.self)
      return std::unexpected(out_.render(pool, msg::Obstructed{msg::Obstacle::pool_pinned}));
  }
  const std::uint64_t decision = out_.new_decision();
  const std::string names = msg::list_of(config_, chosen);
  out_.log(now, decision, msg::GivebackRequested{names, command.by});
  bool vetoes_first = false;
  for (const PoolIndex pool : chosen) {
    if (pools_[pool].in(PoolState::serving) &&
        !moves_.vet(pool, {PoolEvent::operator_giveback, decision, command.ignore_vetoes})) {
      vetoes_first = true;
      out_.log(now, pool, decision, msg::VetoesAsked{});
    } else {
      driver_.fire(now, pool, Trigger{PoolEvent::operator_giveback, decision});
    }
  }
  return CommandReply{true, out_.render(msg::GivebackAccepted{names, vetoes_first}), decision};
}

}  // namespace hapair::agent
