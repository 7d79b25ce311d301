#include "agent/core/placement/planned_moves.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/messages/copy_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/move_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/placement/move_readiness.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

// The shortest pause before a vetoed automatic giveback is tried again.
constexpr Duration kVetoRetry = std::chrono::seconds(10);
// After an outage, wait this long for the partner's new status, which may show that it is in standby too.
constexpr Duration kFreshStatus = std::chrono::milliseconds(200);
constexpr int kMostDoublings = 12;

bool is_automatic(PoolEvent move) { return move == PoolEvent::giveback_due || move == PoolEvent::standby; }

// The states of a move before the partner has acquired the pool.
bool awaits_taker(PoolState state) {
  return state == PoolState::stopping || state == PoolState::failed || state == PoolState::releasing ||
         state == PoolState::released || state == PoolState::asking;
}

// Whether a move ends here, without the partner having held the pool.
bool keeps_pool(const Transition& row) {
  return row.to == PoolState::probing || row.event == PoolEvent::operator_stop || row.guard == Guard::was_stopped ||
         (row.to == PoolState::acquiring && row.event == PoolEvent::partner_answered);
}

}  // namespace

bool PlannedMoves::vet(PoolIndex pool, const Move& move) {
  if (view_.config.pools[pool].vetoes.empty()) return true;
  std::optional<Move>& pending = entries_[pool].pending;
  if (!pending) out_.send(AskVetoes{pool});
  // An operator's move replaces an automatic one.
  if (!pending || move.event == PoolEvent::operator_giveback || move.ignore_vetoes) pending = move;
  return false;
}

std::expected<Trigger, std::string> PlannedMoves::on_vetoes(Instant now, const VetoDone& done) {
  if (done.pool >= entries_.size()) return std::unexpected("");
  Entry& entry = entries_[done.pool];
  const PoolMachine& machine = view_.pools[done.pool];
  const std::optional<Move> move = std::exchange(entry.pending, std::nullopt);
  if (!move) return std::unexpected("");
  if (!machine.in(PoolState::serving)) {
    if (move->event == PoolEvent::operator_giveback) {
      out_.log(now, done.pool, move->decision, msg::GivebackOvertaken{machine.state(), machine.reason()});
    }
    return std::unexpected("");
  }
  if (!done.output_text.empty() && !move->ignore_vetoes) {
    take_veto(now, done, *move);
    return std::unexpected(out_.render(msg::MoveVetoed{done.output_text}));
  }
  if (!done.output_text.empty()) out_.log(now, done.pool, move->decision, msg::VetoOverridden{done.output_text});
  entry.vetoes.clear();
  entry.retry_at.reset();
  if (!still_wanted(now, done.pool, *move)) return std::unexpected("");
  if (move->event == PoolEvent::giveback_due) entry.givebacks.push_back(now);
  return Trigger{move->event, move->decision};
}

void PlannedMoves::take_veto(Instant now, const VetoDone& done, const Move& move) {
  Entry& entry = entries_[done.pool];
  const bool automatic = is_automatic(move.event);
  const bool repeated = std::exchange(entry.vetoes, done.output_text) == done.output_text && automatic;
  const Duration retry = std::max(view_.config.policy.giveback_stable, kVetoRetry);
  if (automatic) entry.retry_at = now + retry;
  if (move.event == PoolEvent::partner_wants) entry.request_vetoed = true;
  if (!repeated) out_.log(now, done.pool, move.decision, msg::Vetoed{{done.output_text}, move.event, retry});
}

// Checks the move's conditions again, because they may have changed while the vetoes ran.
bool PlannedMoves::still_wanted(Instant now, PoolIndex pool, const Move& move) {
  if (move.event == PoolEvent::operator_giveback) {
    const auto refusal = giveback_refusal(pool, move.ignore_vetoes);
    if (refusal) out_.log(now, pool, move.decision, msg::GivebackCancelled{refusal->why});
    return !refusal;
  }
  if (is_automatic(move.event)) {
    const auto due = giveback_at(pool);
    return due && now >= *due;
  }
  const PartnerPool* theirs = view_.partner.pool(pool);
  return theirs != nullptr && wants_pool(*theirs) && view_.partner.responds() &&
         !view_.may_switch_off_partner(fence_) && view_.copies.partner_eligible(pool);
}

// An operator who says where the pools belong gets an attempt, whatever has failed before.
void PlannedMoves::follow_orders(PoolIndex pool) {
  Entry& entry = entries_[pool];
  const StandbyDirectives standby = view_.store.wanted().standby;
  const std::uint32_t pin = view_.store.wanted(pool).directive.flags() & Directive::kPins;
  if (entry.standby != standby || entry.pin != pin) forget_failed_moves(pool);
  entry.standby = standby;
  entry.pin = pin;
}

std::optional<Trigger> PlannedMoves::due_giveback(Instant now, PoolIndex pool) {
  follow_orders(pool);
  if (const auto due = giveback_at(pool); !due || now < *due || pending(pool)) return std::nullopt;
  if (view_.inhibitions.in_standby()) {
    const std::uint64_t decision = out_.new_decision();
    return vet(pool, {PoolEvent::standby, decision}) ? std::optional(Trigger{PoolEvent::standby, decision})
                                                     : std::nullopt;
  }
  Entry& entry = entries_[pool];
  const EnginePolicy& policy = view_.config.policy;
  std::erase_if(entry.givebacks, [&](Instant when) { return now - when >= policy.giveback_window; });
  // Stop automatic givebacks of a pool that keeps coming back to this node.
  if (const auto given = static_cast<int>(entry.givebacks.size());
      policy.giveback_limit != 0 && given >= policy.giveback_limit) {
    entry.limit_reached = true;
    out_.log(now, pool, 0, msg::GivebackLimitReached{given, policy.giveback_window});
    return std::nullopt;
  }
  const std::uint64_t decision = out_.new_decision();
  if (!vet(pool, {PoolEvent::giveback_due, decision})) return std::nullopt;
  entry.givebacks.push_back(now);
  return Trigger{PoolEvent::giveback_due, decision};
}

// A node in standby must offer a stopped pool that it still owns, or the partner would never start it.
std::optional<Trigger> PlannedMoves::due_offer(PoolIndex pool) {
  const bool offers = view_.inhibitions.in_standby() && can_offer(pool);
  return offers ? std::optional(Trigger{PoolEvent::standby, out_.new_decision()}) : std::nullopt;
}

bool PlannedMoves::can_offer(PoolIndex pool) const {
  return view_.pools[pool].in(PoolState::elsewhere) && view_.pools[pool].can_offer() &&
         !view_.inhibitions.stopped(pool) && !view_.inhibitions.in_maintenance(pool) &&
         !view_.lifecycle.shutting_down() && view_.partner_can_take(pool) && holds_nothing(*view_.partner.pool(pool));
}

std::optional<Trigger> PlannedMoves::due_copy_move(Instant now, PoolIndex pool) {
  if (const auto due = copy_move_at(pool); !due || now < *due) return std::nullopt;
  return Trigger{PoolEvent::copy_lost, out_.new_decision()};
}

// A served pool still works through the partner's copy, so it moves only if its clients can follow.
std::optional<Instant> PlannedMoves::copy_move_at(PoolIndex pool) const {
  if (!view_.copies.only_on_partner(pool)) return std::nullopt;
  if (can_offer(pool)) return Instant();
  if (!can_fail_over(pool) || !network_.partner_no_worse_since(pool)) return std::nullopt;
  return entries_[pool].network_move_from;
}

bool PlannedMoves::grant_request(PoolIndex pool, bool wanted, std::uint64_t decision) {
  Entry& entry = entries_[pool];
  const bool ignore_vetoes = view_.partner.pool(pool)->request == PoolRequest::hand_over_now;
  if (!wanted || ignore_vetoes) entry.request_vetoed = false;
  entry.rolled_back &= wants_pool(*view_.partner.pool(pool));
  if (!wanted || !view_.pools[pool].in(PoolState::serving)) return wanted;
  const bool being_vetted = entry.pending && (entry.pending->ignore_vetoes || !ignore_vetoes);
  if (being_vetted || request_vetoed(pool) || view_.may_switch_off_partner(fence_) ||
      !view_.copies.partner_eligible(pool))
    return false;
  if (vet(pool, {PoolEvent::partner_wants, decision, ignore_vetoes})) return true;
  out_.use_decision(decision);
  return false;
}

std::optional<Trigger> PlannedMoves::due_network_move(Instant now, PoolIndex pool) {
  if (const auto due = network_move_at(pool); !due || now < *due) return std::nullopt;
  return Trigger{PoolEvent::network_lost, out_.new_decision()};
}

std::optional<Instant> PlannedMoves::network_move_at(PoolIndex pool) const {
  const auto since = network_.partner_better_since(pool);
  if (!since || !can_fail_over(pool)) return std::nullopt;
  return std::max(*since + view_.config.policy.network_debounce, entries_[pool].network_move_from);
}

bool PlannedMoves::can_fail_over(PoolIndex pool) const {
  if (!view_.pools[pool].in(PoolState::serving) || !view_.config.policy.automatic_takeover ||
      view_.inhibitions.in_maintenance(pool) || view_.lifecycle.shutting_down() ||
      view_.may_switch_off_partner(fence_) || !view_.partner_can_take(pool) || view_.partner.view()->no_takeover) {
    return false;
  }
  const PartnerPool& theirs = *view_.partner.pool(pool);
  return !theirs.failed_there && !theirs.unready && theirs.state == PoolState::elsewhere;
}

void PlannedMoves::on_transition(Instant now, PoolIndex pool, const Transition& row) {
  follow_orders(pool);
  Entry& entry = entries_[pool];
  if (row.event == PoolEvent::roll_back || row.event == PoolEvent::bound_passed)
    entry.network_move_from = now + view_.config.policy.longest_retry;
  if (row.event == PoolEvent::roll_back) {
    entry.rolled_back = true;
    entry.giveback_from = now + view_.config.pools[pool].limits.failure_timeout;
  }
  if (row.to == PoolState::elsewhere) allow_giveback(pool);
  if (entry.giving_back && keeps_pool(row)) {
    discount_aborted_giveback(pool);
  } else if (row.to == PoolState::acquiring) {
    count_failed_giveback(now, pool, row);
  }
  entry.giving_back = row.event == PoolEvent::giveback_due || (entry.giving_back && awaits_taker(row.to));
  entry.vetoes.clear();
  entry.retry_at.reset();
  entry.request_vetoed = false;
}

void PlannedMoves::count_failed_giveback(Instant now, PoolIndex pool, const Transition& row) {
  Entry& entry = entries_[pool];
  const PartnerPool* theirs = view_.partner.pool(pool);
  const bool failure =
      row.from == PoolState::claiming || row.from == PoolState::fencing || (theirs != nullptr && theirs->failed_there);
  const EnginePolicy& policy = view_.config.policy;
  if (entry.givebacks.empty() || now - entry.givebacks.back() >= policy.giveback_window || policy.giveback_limit == 0) {
    entry.failed_givebacks = 0;
  } else if (failure && std::exchange(entry.last_failed, entry.givebacks.back()) != entry.givebacks.back()) {
    entry.failed_givebacks = std::min(entry.failed_givebacks + 1, kMostDoublings);
  }
}

// The pool never left, so this says nothing about how it runs at home. Its clients did pause, so the next try is later.
void PlannedMoves::discount_aborted_giveback(PoolIndex pool) {
  Entry& entry = entries_[pool];
  if (entry.givebacks.empty() || view_.config.policy.giveback_limit == 0) return;
  entry.givebacks.pop_back();
  entry.failed_givebacks = std::min(entry.failed_givebacks + 1, kMostDoublings);
}

void PlannedMoves::on_release_not_taken(Instant now, PoolIndex pool) {
  entries_[pool].untaken_until = now + view_.config.pools[pool].limits.failure_timeout;
}

void PlannedMoves::allow_giveback(PoolIndex pool) {
  entries_[pool].limit_reached = false;
  entries_[pool].untaken_until = Instant();
}

bool PlannedMoves::belongs_on_partner(PoolIndex pool) const {
  return !view_.inhibitions.prefers_here(pool) && view_.config.policy.automatic_giveback &&
         !view_.inhibitions.blocks_giveback();
}

bool PlannedMoves::kept_by_limit(PoolIndex pool) const {
  return entries_[pool].limit_reached && view_.pools[pool].in(PoolState::serving) && belongs_on_partner(pool);
}

void PlannedMoves::forget_failed_moves(PoolIndex pool) {
  allow_giveback(pool);
  Entry& entry = entries_[pool];
  entry.giveback_from = entry.network_move_from = Instant();
  entry.givebacks.clear();
  entry.failed_givebacks = 0;
}

std::optional<Instant> PlannedMoves::giveback_at(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  const Entry& entry = entries_[pool];
  if (!machine.in(PoolState::serving)) return std::nullopt;
  const bool standby = view_.inhibitions.in_standby();
  const bool goes_home = belongs_on_partner(pool) && !entry.limit_reached;
  if (!(standby || goes_home) || view_.inhibitions.in_maintenance(pool) || view_.lifecycle.shutting_down() ||
      view_.may_switch_off_partner(fence_) || view_.partner.verdict() != heartbeat::Verdict::alive ||
      !view_.partner.ready() || view_.partner.configuration_differs(pool) || !view_.copies.partner_eligible(pool)) {
    return std::nullopt;
  }
  if (const PartnerPool& theirs = *view_.partner.pool(pool); theirs.failed_there ||
                                                             theirs.state != PoolState::elsewhere ||
                                                             readiness_obstacle(view_, pool, MoveTarget::partner))
    return std::nullopt;
  const auto reachable_since = network_.partner_no_worse_since(pool);
  if (!reachable_since) return std::nullopt;
  const Instant stable_since = std::max({view_.partner.assessment().since, machine.since(), *reachable_since});
  const std::optional<Instant> due = standby ? std::max(stable_since, view_.partner.assessment().since + kFreshStatus)
                                             : home_safe_at(pool, stable_since);
  if (!due) return std::nullopt;
  return std::max({*due, entry.retry_at.value_or(*due), entry.giveback_from, entry.untaken_until});
}

// When giveback is safe: if the home node fails again, this node must be able to take the pool back.
std::optional<Instant> PlannedMoves::home_safe_at(PoolIndex pool, Instant stable_since) const {
  const bool needs_fence =
      view_.config.policy.lease_arbiter == LeaseArbiter::none && view_.config.policy.automatic_takeover;
  if (view_.partner.pool(pool)->vetoes || (needs_fence && fence_.devices_broken())) return std::nullopt;
  const Instant due = stable_since + view_.config.policy.giveback_stable * (1 << entries_[pool].failed_givebacks);
  return needs_fence && limit_.reached(view_.lifecycle.last_step()) ? std::max(due, limit_.lifts_at()) : due;
}

std::optional<Refused> PlannedMoves::giveback_refusal(PoolIndex pool, bool ignore_vetoes) const {
  const PoolMachine& machine = view_.pools[pool];
  const std::optional<Move>& pending = entries_[pool].pending;
  if (pending && pending->event == PoolEvent::operator_giveback && !machine.in(PoolState::elsewhere)) {
    return out_.render(pool, msg::VetoesRunning{});
  }
  if (!machine.in(PoolState::serving, PoolState::starting, PoolState::failed)) {
    return out_.render(pool, msg::NotServedHere{machine.state(), machine.reason()});
  }
  if (view_.inhibitions.stopped(pool)) return out_.render(pool, msg::Obstructed{msg::Obstacle::pool_stopped});
  if (view_.inhibitions.directed(pool, Directive::kMaintenance))
    return out_.render(pool, msg::Obstructed{msg::Obstacle::pool_in_maintenance});
  if (view_.may_switch_off_partner(fence_)) return out_.render(pool, msg::FenceInFlight{});
  if (!view_.partner.can_take())
    return out_.render(pool,
                       msg::PartnerCannotTake{view_.partner.verdict(), view_.partner.one_way(), view_.partner.view()});
  if (view_.partner.lacks(pool)) return out_.render(pool, msg::Obstructed{msg::Obstacle::pool_not_on_partner});
  if (!view_.copies.partner_eligible(pool))
    return out_.render(pool, msg::CopyIneligible{false, view_.copies.partners(pool).state});
  if (!ignore_vetoes && view_.partner.configuration_differs(pool))
    return out_.render(pool, msg::Obstructed{msg::Obstacle::pool_differs});
  if (const auto obstacle = readiness_obstacle(view_, pool, MoveTarget::partner);
      obstacle && !ignore_vetoes && machine.in(PoolState::serving))
    return Refused(out_.render(pool, msg::Obstructed{*obstacle}), passes(*obstacle));
  if (view_.partner.pool(pool)->failed_there) return out_.render(pool, msg::FailedOnPartner{});
  if (!network_.partner_no_worse_since(pool)) return out_.render(pool, msg::PartnerNetworkDown{});
  return std::nullopt;
}

}  // namespace hapair::agent
