#include "agent/core/commands/takeover_command.h"

#include <algorithm>
#include <expected>
#include <utility>
#include <vector>

#include "agent/core/messages/copy_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/partner/silence.h"
#include "agent/core/placement/move_readiness.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

// Without --force, a partner that is not down must be able to release the pool.
std::optional<std::string> release_refusal(const CommandCall& call, PoolIndex pool) {
  const auto& [view, out, driver, now, command] = call;
  if (is_silent(view.partner.verdict()) || view.proof_for(pool) != nullptr) return std::nullopt;
  if (!view.partner.responds()) return out.render(pool, msg::CannotAsk{view.partner.verdict(), view.partner.one_way()});
  if (!view.partner.view()) return std::nullopt;
  if (view.partner.view()->node_state == NodeState::offline)
    return out.render(pool, msg::Refusal{msg::Cause::partner_offline});
  if (view.partner.pool(pool)->state == PoolState::failed)
    return out.render(pool, msg::Refusal{msg::Cause::failed_on_partner});
  return std::nullopt;
}

bool returns_automatically(const CommandCall& call, PoolIndex pool) {
  const auto& [view, out, driver, now, command] = call;
  const bool partner_in_standby = view.partner.view() && view.partner.view()->in_standby();
  return !view.inhibitions.prefers_here(pool) && view.config.policy.automatic_giveback &&
         !view.inhibitions.blocks_giveback() && !partner_in_standby;
}

std::optional<msg::Obstacle> obstacle_to(const CommandCall& call, PoolIndex pool) {
  const auto& [view, out, driver, now, command] = call;
  if (view.inhibitions.stopped(pool)) return msg::Obstacle::pool_stopped;
  if (view.inhibitions.directed(pool, Directive::kMaintenance)) return msg::Obstacle::pool_in_maintenance;
  if (view.inhibitions.in_standby()) return msg::Obstacle::standby_here;
  if (view.partner.too_old() && view.partner.responds() && !command.force) return msg::Obstacle::partner_too_old;
  const bool planned =
      !command.force && view.partner.responds() && view.partner.view() && may_run(*view.partner.pool(pool));
  if (planned && command.kind == OperatorCommand::Kind::takeover &&
      view.inhibitions.pinned_to(pool) == view.config.partner)
    return msg::Obstacle::pool_pinned;
  if (!planned || command.ignore_vetoes) return std::nullopt;
  if (view.partner.configuration_differs(pool)) return msg::Obstacle::pool_differs;
  if (view.network.partner_better_since(pool)) return msg::Obstacle::unready_here;
  return readiness_obstacle(view, pool, MoveTarget::this_node);
}

std::optional<std::string> takeover_refusal(const CommandCall& call, PoolIndex pool, bool force) {
  const auto& [view, out, driver, now, command] = call;
  const PoolMachine& machine = view.pools[pool];
  const auto refuse = [&](const auto& message) { return out.render(pool, message); };
  if (machine.in(PoolState::failed) || machine.awaits_retry()) return std::nullopt;
  if (!view.copies.eligible(pool) && !machine.in(PoolState::serving))
    return refuse(msg::CopyIneligible{true, view.copies.own(pool).state});
  if (view.poison.pending()) return refuse(msg::Refusal{msg::Cause::poison_first});
  if (machine.in(PoolState::serving)) return refuse(msg::Refusal{msg::Cause::already_served});
  if (force && view.source().partner_keeps_lease() && view.source().partner_is_member())
    return refuse(msg::Refusal{msg::Cause::partner_renews_lease});
  const bool only_waits = machine.awaits_lease() && !machine.anything_runs();
  const bool idle = only_waits || machine.in(PoolState::unsettled, PoolState::elsewhere, PoolState::released,
                                             PoolState::asking, PoolState::requesting);
  if (!idle) {
    // An operator may hurry a fence, or order one that this node would not start itself.
    const FenceRule rule = view.rules.decide(now, pool);
    if (machine.claims() && ((!view.fence.in_flight() && wants_fence(rule)) || waits_for_proof(rule)))
      return std::nullopt;
    return refuse(msg::PoolBusy{machine.state(), machine.reason()});
  }
  if ((force || !view.partner.responds()) && !view.rules.provable(pool)) {
    return refuse(msg::CannotProve{{view.rules.needs_confirmation(pool)}});
  }
  if (force) return std::nullopt;
  if (const auto down_at = view.partner.down_at(); command.kind == OperatorCommand::Kind::move_pool &&
                                                   !view.partner.responds() && !(down_at && now >= *down_at) &&
                                                   view.proof_for(pool) == nullptr)
    return refuse(msg::CannotAsk{view.partner.verdict(), view.partner.one_way()});
  if (machine.in(PoolState::asking, PoolState::requesting))
    return refuse(msg::PoolBusy{machine.state(), machine.reason()});
  if (!machine.in(PoolState::unsettled) || view.proof_for(pool) != nullptr) return release_refusal(call, pool);
  const Verdict verdict = view.partner.verdict();
  if (verdict == Verdict::rebooted || verdict == Verdict::leaving)
    return refuse(msg::OwnerUnknown{verdict == Verdict::rebooted});
  if (view.partner.responds()) return refuse(msg::Refusal{msg::Cause::owner_being_agreed});
  return std::nullopt;
}

}  // namespace

CommandResult take_over(const CommandCall& call, FenceCoordinator& fence) {
  const auto& [view, out, driver, now, command] = call;
  std::vector<PoolIndex> chosen = command.pools;
  for (PoolIndex i = 0; command.pools.empty() && i < view.pools.size(); ++i) {
    if (!view.pools[i].in(PoolState::serving) &&
        !view.inhibitions.directed(i, Directive::kStopped | Directive::kMaintenance))
      chosen.push_back(i);
  }
  for (PoolIndex i = 0; chosen.empty() && i < view.pools.size(); ++i) {
    if (!view.pools[i].in(PoolState::serving)) chosen.push_back(i);  // so that the refusal can name a reason
  }
  if (chosen.empty()) return call.refuse(msg::Refusal{msg::Cause::serves_everything});
  for (const PoolIndex pool : chosen) {
    if (pool >= view.pools.size()) return call.refuse(msg::Refusal{msg::Cause::no_such_pool});
    if (const auto obstacle = obstacle_to(call, pool))
      return std::unexpected(Refused(out.render(pool, msg::Obstructed{*obstacle}), passes(*obstacle)));
    if (auto why = takeover_refusal(call, pool, command.force)) return std::unexpected(std::move(*why));
  }
  const std::uint64_t decision = out.new_decision();
  const std::string names = msg::list_of(view.config, chosen);
  msg::TakeoverRequested requested{
      .pools = names, .by = command.by, .move = command.kind == OperatorCommand::Kind::move_pool};
  // Retrying a pool that failed here needs no fence, even with --force.
  if (command.force && std::ranges::any_of(chosen, [&](PoolIndex pool) {
        return !view.pools[pool].in(PoolState::failed) && !view.pools[pool].awaits_retry();
      })) {
    requested.forced = msg::ForcedFence{view.partner.verdict(), view.inhibitions.report(now), view.limit.reached(now)};
  }
  out.log(now, decision, requested);
  for (const PoolIndex pool : chosen) {
    if (view.pools[pool].in(PoolState::fencing)) fence.hurry(now);
    driver.take_for_operator(now, pool, command, decision);
  }
  std::string text = out.render(msg::TakeoverAccepted{names});
  for (const PoolIndex pool : chosen) {
    if (command.kind == OperatorCommand::Kind::takeover && returns_automatically(call, pool))
      text += ". " + out.render(pool, msg::ReturnsAutomatically{view.config.policy.giveback_stable});
  }
  return call.accept(std::move(text), decision, chosen);
}

}  // namespace hapair::agent
