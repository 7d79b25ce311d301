#include "agent/core/commands/takeover_command.h"

#include <algorithm>
#include <expected>
#include <utility>
#include <vector>

#include "agent/core/messages/command_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/partner/silence.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

TakeoverCommand::TakeoverCommand(const EngineConfig& config, Outbox& out, const InhibitionSet& inhibitions,
                                 const PoisonState& poison, const PartnerTracker& partner,
                                 const PartnerOwnership& ownership, Pools& pools, const LeaseSource& source,
                                 FenceCoordinator& fence, const FenceLimit& limit, PoolDriver& driver,
                                 const FenceRules& rules)
    : config_(config),
      out_(out),
      inhibitions_(inhibitions),
      poison_(poison),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      source_(source),
      fence_(fence),
      limit_(limit),
      driver_(driver),
      rules_(rules) {}

CommandResult TakeoverCommand::run(Instant now, const OperatorCommand& command) {
  std::vector<PoolIndex> chosen = command.pools;
  for (PoolIndex i = 0; command.pools.empty() && i < pools_.size(); ++i) {
    if (!pools_[i].in(PoolState::serving) && !inhibitions_.directed(i, Directive::kStopped | Directive::kMaintenance))
      chosen.push_back(i);
  }
  for (PoolIndex i = 0; chosen.empty() && i < pools_.size(); ++i) {
    if (!pools_[i].in(PoolState::serving)) chosen.push_back(i);  // for the reason of the refusal
  }
  if (chosen.empty()) return std::unexpected(out_.render(msg::Refusal{msg::Cause::serves_everything}));
  for (const PoolIndex pool : chosen) {
    if (pool >= pools_.size()) return std::unexpected(out_.render(msg::Refusal{msg::Cause::no_such_pool}));
    if (const auto obstacle = obstacle_to(pool, command))
      return std::unexpected(out_.render(pool, msg::Obstructed{*obstacle}));
    if (auto why = refusal(now, pool, command.force)) return std::unexpected(std::move(*why));
  }
  const std::uint64_t decision = out_.new_decision();
  const std::string names = msg::list_of(config_, chosen);
  msg::TakeoverRequested requested{names, command.by};
  // A pool that failed here is only tried again.
  if (command.force && std::ranges::any_of(chosen, [this](PoolIndex pool) {
        return !pools_[pool].in(PoolState::failed) && !pools_[pool].awaits_retry();
      })) {
    requested.forced = msg::ForcedFence{partner_.verdict(), inhibitions_.report(now), limit_.reached(now)};
  }
  out_.log(now, decision, requested);
  for (const PoolIndex pool : chosen) take(now, pool, command, decision);
  std::string text = out_.render(msg::TakeoverAccepted{names});
  for (const PoolIndex pool : chosen) {
    if (command.kind == OperatorCommand::Kind::takeover && returns_automatically(pool))
      text += ". " + out_.render(pool, msg::ReturnsAutomatically{config_.policy.giveback_stable});
  }
  return CommandReply{true, std::move(text), decision};
}

bool TakeoverCommand::returns_automatically(PoolIndex pool) const {
  const bool partner_in_standby = partner_.view() && partner_.view()->in_standby();
  return !inhibitions_.prefers_here(pool) && config_.policy.automatic_giveback && !inhibitions_.blocks_giveback() &&
         !partner_in_standby;
}

std::optional<msg::Obstacle> TakeoverCommand::obstacle_to(PoolIndex pool, const OperatorCommand& command) const {
  if (inhibitions_.stopped(pool)) return msg::Obstacle::pool_stopped;
  if (inhibitions_.directed(pool, Directive::kMaintenance)) return msg::Obstacle::pool_in_maintenance;
  if (inhibitions_.in_standby()) return msg::Obstacle::standby_here;
  const bool planned = !command.force && partner_.responds() && partner_.view() && may_run(*partner_.pool(pool));
  if (planned && command.kind == OperatorCommand::Kind::takeover && inhibitions_.pinned_to(pool) == config_.partner)
    return msg::Obstacle::pool_pinned;
  if (planned && !command.ignore_vetoes && partner_.configuration_differs(pool)) return msg::Obstacle::pool_differs;
  return std::nullopt;
}

void TakeoverCommand::take(Instant now, PoolIndex pool, const OperatorCommand& command, std::uint64_t decision) {
  PoolMachine& machine = pools_[pool];
  machine.clear_failure();
  machine.set_overrides_vetoes(command.ignore_vetoes);
  if (machine.in(PoolState::fencing)) {
    machine.claim().cause = command.force ? ClaimCause::force : ClaimCause::operator_;
    machine.claim().alone = false;
    machine.join_decision(decision);
    return fence_.hurry(now);
  }
  const bool retry = machine.in(PoolState::failed) || machine.awaits_retry();
  driver_.fire(now, pool,
               Trigger{command.force && !retry ? PoolEvent::operator_force : PoolEvent::operator_takeover, decision});
  machine.set_start_wanted(retry);
}

std::optional<std::string> TakeoverCommand::refusal(Instant now, PoolIndex pool, bool force) const {
  const PoolMachine& machine = pools_[pool];
  const auto refuse = [&](const auto& message) { return out_.render(pool, message); };
  if (machine.in(PoolState::failed) || machine.awaits_retry()) return std::nullopt;
  if (poison_.pending()) return refuse(msg::Refusal{msg::Cause::poison_first});
  if (machine.in(PoolState::serving)) return refuse(msg::Refusal{msg::Cause::already_served});
  if (force && source_.partner_keeps_lease() && source_.partner_is_member())
    return refuse(msg::Refusal{msg::Cause::partner_renews_lease});
  const bool only_waits = machine.awaits_lease() && !machine.anything_runs();
  const bool idle = only_waits || machine.in(PoolState::unsettled, PoolState::elsewhere, PoolState::released,
                                             PoolState::asking, PoolState::requesting);
  if (!idle) {
    // An operator may hurry a fence, or order one that this node would not start itself.
    const bool withheld = source_.withholds_fence(now, pool) || rules_.waits_for_proof(pool);
    if ((!fence_.in_flight() && rules_.needs_fence(now, pool)) || withheld) return std::nullopt;
    return refuse(msg::PoolBusy{machine.state(), machine.reason()});
  }
  if ((force || !partner_.responds()) && !rules_.provable(pool) && !ownership_.reboot_awaited(pool)) {
    return refuse(msg::CannotProve{{rules_.needs_confirmation(pool)}});
  }
  if (force) return std::nullopt;
  if (machine.in(PoolState::asking, PoolState::requesting))
    return refuse(msg::PoolBusy{machine.state(), machine.reason()});
  if (!machine.in(PoolState::unsettled)) return release_refusal(pool);
  const Verdict verdict = partner_.verdict();
  if (verdict == Verdict::rebooted || verdict == Verdict::leaving)
    return refuse(msg::OwnerUnknown{verdict == Verdict::rebooted});
  if (partner_.responds()) return refuse(msg::Refusal{msg::Cause::owner_being_agreed});
  return std::nullopt;
}

// Without --force, a partner that is not down must be able to release the pool.
std::optional<std::string> TakeoverCommand::release_refusal(PoolIndex pool) const {
  if (is_silent(partner_.verdict()) || ownership_.reboot_awaited(pool)) return std::nullopt;
  if (!partner_.responds()) return out_.render(pool, msg::CannotAsk{partner_.verdict(), partner_.one_way()});
  if (!partner_.view()) return std::nullopt;
  if (partner_.view()->node_state == NodeState::offline)
    return out_.render(pool, msg::Refusal{msg::Cause::partner_offline});
  if (partner_.pool(pool)->state == PoolState::failed)
    return out_.render(pool, msg::Refusal{msg::Cause::failed_on_partner});
  return std::nullopt;
}

}  // namespace hapair::agent
