#include "agent/core/commands/accept_storage_command.h"

#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/storage_messages.h"

namespace hapair::agent {

CommandResult accept_storage(const CommandCall& call, StorageKeeper& keeper, bool reloading) {
  using Cause = msg::CannotAccept::Cause;
  if (!call.names_one_pool()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
  const PoolIndex pool = call.command.pools.front();
  if (reloading) return call.refuse(msg::Obstructed{msg::Obstacle::reloading});
  if (call.view.config.pools[pool].storage.empty()) return call.refuse(pool, msg::CannotAccept{Cause::no_storage});
  if (call.view.partner_serves(pool)) return call.refuse(pool, msg::CannotAccept{Cause::served_by_partner});
  if (call.view.pools[pool].in(PoolState::serving)) return call.refuse(pool, msg::CannotAccept{Cause::served_here});
  const std::uint64_t decision = call.out.new_decision();
  const msg::AcceptRequested message{call.command.by};
  call.out.log(call.now, pool, decision, message);
  keeper.accept(call.now, pool, decision);
  return CommandReply{true, call.out.render(pool, message).text, decision};
}

}  // namespace hapair::agent
