#include "agent/core/commands/confirm_down_command.h"

#include <algorithm>
#include <cstdint>
#include <expected>
#include <utility>

#include "agent/core/messages/command_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

bool can_be_claimed(const PoolMachine& pool) {
  return pool.awaits_lease() || pool.in(PoolState::unsettled, PoolState::elsewhere, PoolState::released);
}

}  // namespace

ConfirmDownCommand::ConfirmDownCommand(const EngineConfig& config, Outbox& out, const heartbeat::Strain& strain,
                                       const InhibitionSet& inhibitions, PartnerTracker& partner, Pools& pools,
                                       PoolDriver& driver)
    : config_(config),
      out_(out),
      strain_(strain),
      inhibitions_(inhibitions),
      partner_(partner),
      pools_(pools),
      driver_(driver) {}

CommandResult ConfirmDownCommand::run(Instant now, const OperatorCommand& command) {
  if (auto why = refusal(now, command)) return std::unexpected(std::move(*why));
  const std::uint64_t decision = out_.new_decision();
  out_.log(now, decision, msg::ConfirmedDown{command.by});
  partner_.confirm_down(command.by);
  const PoolEvent event =
      partner_.verdict() == Verdict::unreachable ? PoolEvent::operator_takeover : PoolEvent::operator_force;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    pools_[i].clear_failure();
    if (pools_[i].claims()) pools_[i].join_decision(decision);
    if (can_be_claimed(pools_[i]) && !inhibitions_.bars(i)) driver_.fire(now, i, Trigger{event, decision});
  }
  return CommandReply{true, out_.render(msg::ConfirmationAccepted{}), decision};
}

std::optional<std::string> ConfirmDownCommand::refusal(Instant now, const OperatorCommand& command) const {
  if (command.partner != config_.partner.view()) return out_.render(msg::NotThePartner{command.partner});
  if (inhibitions_.in_standby()) return out_.render(msg::Obstructed{msg::Obstacle::standby_here});
  if (partner_.verdict() == Verdict::unknown) return out_.render(msg::Refusal{msg::Cause::ccmd_down});
  const bool unproven = answers_without_proof(partner_.verdict());
  const bool overridden = unproven && command.force;
  if (partner_.verdict() != Verdict::unreachable && !overridden)
    return out_.render(msg::MayHavePower{partner_.verdict(), unproven});
  if (strain_.factor > 1) return out_.render(msg::StrainHidesPartner{strain_.fact});
  const Duration silent = now - partner_.assessment().since;
  if (silent < config_.policy.beats_end || (partner_.runs(now) && !overridden))
    return out_.render(msg::SilenceTooShort{silent, config_.policy.beats_end});
  if (std::ranges::none_of(pools_, [](const PoolMachine& pool) { return pool.claims() || can_be_claimed(pool); })) {
    return out_.render(msg::Refusal{msg::Cause::nothing_to_take_over});
  }
  return std::nullopt;
}

}  // namespace hapair::agent
