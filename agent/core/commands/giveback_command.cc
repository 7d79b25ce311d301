#include "agent/core/commands/giveback_command.h"

#include <cstdint>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/messages/move_messages.h"

namespace hapair::agent {

CommandResult give_back(const CommandCall& call, PlannedMoves& moves) {
  const auto& [view, out, driver, now, command] = call;
  std::vector<PoolIndex> chosen = command.pools;
  for (PoolIndex i = 0; command.pools.empty() && i < view.pools.size(); ++i) {
    if (!view.inhibitions.prefers_here(i) && view.pools[i].in(PoolState::serving)) chosen.push_back(i);
  }
  if (chosen.empty()) return call.refuse(msg::Refusal{msg::Cause::nothing_to_give_back});
  for (const PoolIndex pool : chosen) {
    if (pool >= view.pools.size()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
    if (auto why = moves.giveback_refusal(pool, command.ignore_vetoes)) return std::unexpected(std::move(*why));
    if (command.kind == OperatorCommand::Kind::giveback && view.inhibitions.pinned_to(pool) == view.config.self)
      return call.refuse(pool, msg::Obstructed{msg::Obstacle::pool_pinned});
  }
  const std::uint64_t decision = out.new_decision();
  const std::string names = msg::list_of(view.config, chosen);
  out.log(now, decision, msg::GivebackRequested{names, command.by, command.kind == OperatorCommand::Kind::move_pool});
  bool vetoes_first = false;
  for (const PoolIndex pool : chosen) {
    if (view.pools[pool].in(PoolState::serving) &&
        !moves.vet(pool, {PoolEvent::operator_giveback, decision, command.ignore_vetoes})) {
      vetoes_first = true;
      out.log(now, pool, decision, msg::VetoesAsked{});
    } else {
      driver.fire(now, pool, Trigger{PoolEvent::operator_giveback, decision});
    }
  }
  return call.accept(out.render(msg::GivebackAccepted{names, vetoes_first}), decision, chosen);
}

}  // namespace hapair::agent
