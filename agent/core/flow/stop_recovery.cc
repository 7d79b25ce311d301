#include "agent/core/flow/stop_recovery.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "agent/core/messages/message.h"
#include "agent/core/messages/recovery_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {
namespace {

constexpr int kStopAttempts = 2;  // before a rollback or an escalation
constexpr Duration kFirstStopRetry = std::chrono::seconds(2);

}  // namespace

// Pacemaker escalates a failed demotion itself.
bool StopRecovery::enabled(PoolIndex pool) const {
  return view_.placement().decides_takeovers() && !view_.inhibitions.in_maintenance(pool);
}

// A planned stop began with a healthy pool, so if it fails, restarting the pool here is better than a reset.
bool StopRecovery::planned(PoolIndex pool) const {
  return is_planned(view_.pools[pool].stop_cause()) || view_.pools[pool].stop_cause() == StopCause::operator_stop;
}

// If the stop of a failed pool hangs, do not retry: clients are already waiting and could time out.
bool StopRecovery::exhausted(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  const bool hung = machine.stop_cause() == StopCause::failure && machine.sequence().stop_hung();
  return machine.failed_stops() >= (hung ? 1 : kStopAttempts);
}

std::optional<StopRecovery::Step> StopRecovery::next_step(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (!machine.in(PoolState::failed) || !enabled(pool)) return std::nullopt;
  if (!exhausted(pool)) return Step{PoolEvent::retry_stop, machine.since() + kFirstStopRetry};
  if (view_.lifecycle.shutting_down()) return std::nullopt;
  const bool may_serve =
      !evacuation_.active() && !view_.inhibitions.stopped(pool) && view_.holds(pool, Guard::held_here);
  if (may_serve && planned(pool)) return Step{PoolEvent::roll_back, machine.since()};
  // If only the write of the release has failed, there is nothing for an operator to inspect.
  if (machine.anything_runs() && view_.config.pools[pool].on_stop_failure == OnStopFailure::block) return std::nullopt;
  const Duration pause = std::min(view_.config.policy.first_retry * std::max(machine.failed_stops() - 1, 1),
                                  view_.config.policy.longest_retry);
  // The partner cannot serve a pool that is stuck here, and the fault may have cleared, so restart the pool.
  const bool own_failure = machine.stop_cause() == StopCause::failure || machine.stop_cause() == StopCause::evacuation;
  if (may_serve && own_failure && !view_.config.pools[pool].reserves_disks)
    return Step{PoolEvent::roll_back, std::max(machine.since() + pause, machine.failures().retry_at())};
  return Step{PoolEvent::retry_stop, machine.since() + pause};
}

bool StopRecovery::follow(Instant now, PoolIndex pool) {
  if (evacuation_.active() && driver_.fire(now, pool, Trigger{PoolEvent::evacuate, decision_})) return true;
  const std::optional<Step> step = next_step(pool);
  return step && now >= step->at && driver_.fire(now, pool, step->event);
}

bool StopRecovery::partner_fences(PoolIndex pool) const {
  return !stranded() && view_.partner.view()->fences_on_request && !may_run(*view_.partner.pool(pool));
}

bool StopRecovery::reset_would_help(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (view_.config.pools[pool].on_stop_failure == OnStopFailure::block) return false;
  if (view_.inhibitions.stopped(pool)) return false;  // the pool would stay stopped anyway
  if (machine.blocked_by_other_user()) return false;
  // A reset does not help if hapair did not start the resources here and the partner already serves the pool.
  return machine.has_permit() || !view_.partner.view() || !may_run(*view_.partner.pool(pool));
}

bool StopRecovery::needs_reset(PoolIndex pool) const {
  if (!exhausted(pool) || !reset_would_help(pool) || !resets_.allows(pool)) return false;
  if (planned(pool) && !evacuation_.active() && view_.holds(pool, Guard::held_here)) return false;
  return partner_fences(pool) || basis_.has_watchdog() || resets_itself(pool);
}

// A partner that already serves the pool will not fence. A reset is still needed, because ZFS stays suspended.
bool StopRecovery::resets_itself(PoolIndex pool) const {
  return view_.config.pools[pool].may_reset_node && (stranded() || may_run(*view_.partner.pool(pool)));
}

// A silent partner has taken this node's disks, and nothing runs here but what cannot be stopped. This node must not
// take any disk back while such a mount could write, so only a reset lets it serve again if the partner fails.
// A current copy of a replicated pool would count as unconfirmed afterwards.
bool StopRecovery::stranded() const {
  if (!view_.signs.preempted()) return false;
  return std::ranges::all_of(std::views::iota(PoolIndex{0}, view_.pools.size()), [this](PoolIndex pool) {
    if (view_.copies.replicated(pool) && view_.copies.eligible(pool)) return false;
    return !view_.pools[pool].may_run() || exhausted(pool);
  });
}

// The pools that a shutdown failed to stop; none if a fence would take down another pool. One failed stop is enough,
// because the partner may miss the last status that hapaird publishes before it exits.
std::vector<PoolIndex> StopRecovery::abandoned() const {
  std::vector<PoolIndex> left;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const bool stuck = view_.pools[i].may_run() && view_.pools[i].failed_stops() > 0;
    if (!view_.inhibitions.hands_over(i) || (view_.pools[i].may_run() && !stuck)) return {};
    if (stuck && reset_would_help(i)) left.push_back(i);
  }
  return left;
}

// A reset is useful only if the partner can take every pool; otherwise it would take working pools down.
bool StopRecovery::partner_takes_everything() const {
  if (!view_.partner.healthy() || !view_.partner.view() || view_.partner.view()->no_takeover) return false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (view_.inhibitions.stopped(i) || !view_.copies.eligible(i)) continue;
    if (!view_.copies.partner_eligible(i)) return false;
    const PartnerPool& theirs = *view_.partner.pool(i);
    if ((theirs.state == PoolState::probing || !may_run(theirs)) && (theirs.unready || view_.partner.lacks(i)))
      return false;
  }
  // If both nodes have a failed stop, only the node whose name sorts first continues its evacuation.
  const bool goes_first =
      view_.partner.view()->evacuating && evacuation_.active() && view_.config.own_side() == ccm::PairSide::lower;
  return (view_.partner.ready() || goes_first) &&
         std::ranges::none_of(view_.partner.view()->pools, [](const PartnerPool& theirs) {
           return theirs.failed_there && theirs.state != PoolState::failed && theirs.state != PoolState::stopping;
         });
}

bool StopRecovery::handed_over(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (exhausted(pool) || machine.awaits_lease() || stranded()) return true;
  if (machine.in(PoolState::released)) return !machine.has_timeout();
  return machine.in(PoolState::elsewhere, PoolState::unsettled, PoolState::requesting);
}

void StopRecovery::escalate(Instant now) {
  if (reset_at_ && now >= *reset_at_) {
    reset_at_.reset();
    out_.send(ResetNode{});
  }
  // A poison order is part of the fence that this node asked for. The request must outlast it, or the partner would
  // cancel its round before the next device.
  const bool being_fenced =
      evacuation_.complete && !view_.lifecycle.shutting_down() && (view_.poison.pending() || !view_.partner.view());
  if (being_fenced && std::ranges::any_of(evacuation_.stuck, [this](PoolIndex pool) { return exhausted(pool); }))
    return;
  std::vector<PoolIndex> stuck;
  const bool all_enabled = std::ranges::all_of(std::views::iota(PoolIndex{0}, view_.pools.size()),
                                               [this](PoolIndex pool) { return enabled(pool); });
  if (all_enabled && !view_.poison.pending() && !view_.lifecycle.shutting_down() &&
      (stranded() || partner_takes_everything())) {
    for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
      if (needs_reset(i)) stuck.push_back(i);
    }
  }
  const bool stored = resets_.request(stuck);
  if (stuck.empty()) {
    if (std::exchange(evacuation_, {}).active()) out_.log(now, decision_, msg::EvacuationCancelled{});
    if (view_.lifecycle.shutting_down()) evacuation_.abandoned = abandoned();
    reset_at_.reset();
    return basis_.reset_at(std::nullopt);
  }
  if (!evacuation_.active()) {
    decision_ = view_.pools[stuck.front()].decision();
    out_.log(now, decision_, msg::EvacuationStarted{msg::list_of(view_.config, stuck), !stranded()});
  }
  evacuation_.stuck = std::move(stuck);
  if (!evacuation_.complete && stored) complete(now);
}

void StopRecovery::complete(Instant now) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (!handed_over(i)) return;
  }
  evacuation_.complete = true;
  const bool fenced = std::ranges::any_of(evacuation_.stuck, [this](PoolIndex pool) { return partner_fences(pool); });
  const Duration wait = fenced ? view_.config.policy.fence_wait : Duration{};
  if (basis_.has_watchdog()) basis_.reset_at(now + wait);
  const auto may_reset = [this](PoolIndex pool) { return view_.config.pools[pool].may_reset_node; };
  if (fenced && !basis_.has_tested_watchdog() && std::ranges::any_of(evacuation_.stuck, may_reset))
    reset_at_ = now + wait;
  out_.log(now, decision_, msg::EvacuationComplete{fenced, basis_.has_watchdog(), wait, reset_at_.has_value()});
  if (!fenced && !basis_.has_tested_watchdog()) out_.send(ResetNode{});
}

bool StopRecovery::delays_exit() const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (next_step(i)) return true;
  }
  return false;
}

void StopRecovery::add_wakeups(Wakeup& wakeup) const {
  wakeup.at(reset_at_);
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (const std::optional<Step> step = next_step(i)) wakeup.if_ahead(step->at);
  }
}

}  // namespace hapair::agent
