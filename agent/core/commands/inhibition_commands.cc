#include "agent/core/commands/inhibition_commands.h"

#include <chrono>
#include <expected>
#include <utility>

#include "agent/core/messages/inhibition_messages.h"

namespace hapair::agent {

namespace {

std::optional<std::string> inhibition_refusal(const CommandCall& call) {
  const auto& [view, out, driver, now, command] = call;
  if (command.reason.empty()) return out.render(msg::Refusal{msg::Cause::reason_missing});
  if (command.reason.size() > kReasonBytes) return out.render(msg::ReasonTooLong{command.reason.size()});
  for (PoolIndex i = 0; command.what == Inhibited::maintenance && i < view.pools.size(); ++i) {
    const PoolMachine& pool = view.pools[i];
    if (pool.in(PoolState::serving) && !pool.sequence().steady())
      return out.render(i, msg::Refusal{msg::Cause::resource_restarting});
    const bool waits = pool.in(PoolState::released) && (pool.failed_here() || !pool.has_timeout());
    if (!pool.at_rest() && !pool.in(PoolState::probing) && !waits)
      return out.render(i, msg::PoolMoving{pool.state(), pool.reason()});
  }
  return std::nullopt;
}

}  // namespace

CommandResult inhibit(const CommandCall& call, InhibitionSet& inhibitions) {
  const auto& [view, out, driver, now, command] = call;
  if (auto why = inhibition_refusal(call)) return std::unexpected(std::move(*why));
  const Inhibition& inhibition = inhibitions.set(now, command.what, command.by, command.reason,
                                                 command.length.value_or(std::chrono::seconds(0)), command.cause);
  if (command.what == Inhibited::maintenance) driver.apply_maintenance(now);
  const msg::InhibitionEffect effect{command.what, inhibition,
                                     view.partner.responds() ? std::nullopt : std::optional(view.partner.verdict()),
                                     view.store.failing()};
  out.log(now, 0, msg::InhibitionStarted{effect, command.by});
  return CommandReply{true, out.render(effect), 0};
}

CommandResult allow(const CommandCall& call, InhibitionSet& inhibitions) {
  const auto& [view, out, driver, now, command] = call;
  const bool maintenance = command.what == Inhibited::maintenance;
  if (!inhibitions.get(command.what).on) {
    const bool partners = maintenance && inhibitions.get(Inhibited::partner_maintenance).on;
    return std::unexpected(partners ? out.render(msg::Refusal{msg::Cause::partner_in_maintenance})
                                    : out.render(msg::NotInhibited{command.what}));
  }
  const msg::InhibitionEnded end{command.what, msg::InhibitionEnd::requested, command.by};
  inhibitions.end(now, end);
  if (maintenance) driver.apply_maintenance(now);
  return CommandReply{true, out.render(end).text, 0};
}

}  // namespace hapair::agent
