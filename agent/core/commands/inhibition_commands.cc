#include "agent/core/commands/inhibition_commands.h"

#include <chrono>
#include <expected>
#include <utility>

#include "agent/core/messages/command_messages.h"
#include "agent/core/messages/inhibition_messages.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

InhibitionCommands::InhibitionCommands(Outbox& out, const OwnershipStore& store, InhibitionSet& inhibitions,
                                       const PartnerTracker& partner, const Pools& pools, PoolDriver& driver)
    : out_(out), store_(store), inhibitions_(inhibitions), partner_(partner), pools_(pools), driver_(driver) {}

CommandResult InhibitionCommands::inhibit(Instant now, const OperatorCommand& command) {
  if (auto why = refusal(command)) return std::unexpected(std::move(*why));
  const Inhibition& inhibition =
      inhibitions_.set(now, command.what, command.by, command.reason, command.length.value_or(std::chrono::seconds(0)));
  if (command.what == Inhibited::maintenance) driver_.apply_maintenance(now);
  const msg::InhibitionEffect effect{command.what, inhibition,
                                     partner_.responds() ? std::nullopt : std::optional(partner_.verdict()),
                                     store_.failing()};
  out_.log(now, 0, msg::InhibitionStarted{effect, command.by});
  return CommandReply{true, out_.render(effect), 0};
}

std::optional<std::string> InhibitionCommands::refusal(const OperatorCommand& command) const {
  if (command.reason.empty()) return out_.render(msg::Refusal{msg::Cause::reason_missing});
  if (command.reason.size() > kReasonBytes) return out_.render(msg::ReasonTooLong{command.reason.size()});
  for (PoolIndex i = 0; command.what == Inhibited::maintenance && i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (pool.in(PoolState::serving) && !pool.sequence().steady())
      return out_.render(i, msg::Refusal{msg::Cause::resource_restarting});
    const bool waits = pool.in(PoolState::released) && (pool.failed_here() || !pool.has_timeout());
    if (!pool.at_rest() && !pool.in(PoolState::probing) && !waits)
      return out_.render(i, msg::PoolMoving{pool.state(), pool.reason()});
  }
  return std::nullopt;
}

CommandResult InhibitionCommands::allow(Instant now, const OperatorCommand& command) {
  const bool maintenance = command.what == Inhibited::maintenance;
  if (!inhibitions_.get(command.what).on) {
    const bool partners = maintenance && inhibitions_.get(Inhibited::partner_maintenance).on;
    return std::unexpected(partners ? out_.render(msg::Refusal{msg::Cause::partner_in_maintenance})
                                    : out_.render(msg::NotInhibited{command.what}));
  }
  const msg::InhibitionEnded end{command.what, msg::InhibitionEnd::requested, command.by};
  inhibitions_.end(now, end);
  if (maintenance) driver_.apply_maintenance(now);
  return CommandReply{true, out_.render(end).text, 0};
}

}  // namespace hapair::agent
