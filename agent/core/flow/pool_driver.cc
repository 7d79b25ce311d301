#include "agent/core/flow/pool_driver.h"

#include <utility>

#include "agent/core/flow/pool_overlap.h"
#include "agent/core/messages/copy_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/partner/silence.h"

namespace hapair::agent {

bool PoolDriver::fire(Instant now, PoolIndex pool, std::optional<Trigger> trigger) {
  PoolMachine& machine = pools_[pool];
  if (!trigger || !machine.handles(trigger->event)) return false;
  const Transition* row = machine.fire(now, std::move(*trigger), view_.facts(now, pool));
  if (row == nullptr) return false;
  ++rows_taken_[static_cast<std::size_t>(row - transitions().data())];
  placement_.on_transition(pool, *row);
  moves_.on_transition(now, pool, *row);
  source_.on_transition(now, pool, *row);
  if (row->to == PoolState::fencing) power_.hurry(now);
  // A superseded pool is recorded as the partner's before it stops, so that a restarted hapaird does not start it.
  if (row->to == PoolState::elsewhere || (row->to == PoolState::stopping && supersedes(*row)))
    ownership_.follow(pool, row->to);
  fire(now, pool, enter(now, pool));
  return true;
}

std::optional<PoolEvent> PoolDriver::enter(Instant now, PoolIndex pool) {
  PoolMachine& machine = pools_[pool];
  if (machine.in(PoolState::starting) && !machine.has_running_resources()) {
    if (const auto other = PoolOverlap{machine.config(), view_.partner, pools_}.against_start(pool))
      return machine.refuse_start(view_.out.render(pool, msg::MayOverlap{*other}));
    if (!view_.copies.eligible(pool))
      return machine.refuse_start(view_.out.render(pool, msg::CopyIneligible{true, view_.copies.own(pool).state}));
  }
  return machine.run_entry_actions(now);
}

bool PoolDriver::fire(Instant now, PoolIndex pool, std::optional<PoolEvent> event) {
  return event && fire(now, pool, Trigger{*event, pools_[pool].decision()});
}

void PoolDriver::on_action_done(Instant now, const ActionDone& done) {
  const PoolIndex pool = done.resource.pool;
  if (pool >= pools_.size()) return;
  const bool keeps_pool =
      pools_[pool].held_here() && !view_.lifecycle.shutting_down() && !view_.inhibitions.stopped(pool);
  const bool stop_would_block = view_.copies.held(pool) && !view_.partner.responds();
  pools_[pool].set_stop_can_help(!keeps_pool || !(stop_would_block || view_.no_node_could_start(pool)));
  fire(now, pool, pools_[pool].on_action_done(now, done));
}

void PoolDriver::on_storage_checked(Instant now, const StorageChecked& result) {
  fire(now, result.pool, pools_[result.pool].on_storage_checked(now, result));
}

void PoolDriver::on_vetoes(Instant now, const VetoDone& done) {
  if (auto move = moves_.on_vetoes(now, done)) {
    fire(now, done.pool, std::move(*move));
  } else if (!move.error().empty()) {
    explain(done.pool, move.error());
  }
}

void PoolDriver::on_written(Instant now, std::uint64_t generation, bool disk_recovered) {
  for (PoolIndex i = 0; disk_recovered && i < pools_.size(); ++i) pools_[i].on_disk_recovered();
  for (PoolIndex i = 0; i < pools_.size(); ++i) fire(now, i, pools_[i].on_written(now, generation));
}

void PoolDriver::on_write_failed(Instant now, std::uint64_t generation) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) fire(now, i, pools_[i].on_write_failed(generation));
}

void PoolDriver::tick(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) fire(now, i, pools_[i].tick(now));
}

void PoolDriver::hurry_monitor(Instant now, const ResourceSuspect& suspect) {
  run_sequence(now, suspect.pool, [&](PoolSequence& sequence) { return sequence.monitor_now(now, suspect.resource); });
}

void PoolDriver::check_reservations(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    for (const ResourcePlan& resource : pools_[i].sequence().plan()) {
      if (resource.role == ResourceRole::reservation) hurry_monitor(now, {i, resource.name});
    }
  }
}

void PoolDriver::apply_maintenance(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const bool in_maintenance = view_.inhibitions.in_maintenance(i);
    update_monitoring(i);
    if (!in_maintenance) fire(now, i, pools_[i].held_back() ? pools_[i].probe(now) : pools_[i].tick(now));
  }
}

// While writes are held, a monitor would time out, and the stop after it would block.
void PoolDriver::update_monitoring(PoolIndex pool) {
  pools_[pool].set_monitored(!view_.inhibitions.in_maintenance(pool) && !view_.copies.held(pool));
}

void PoolDriver::watch_partner_mounts() {
  for (PoolIndex i = 0; i < pools_.size(); ++i)
    pools_[i].set_partner_unmounted(view_.partner_unmounted(i), view_.partner.responds());
}

void PoolDriver::take_for_operator(Instant now, PoolIndex pool, const OperatorCommand& command,
                                   std::uint64_t decision) {
  PoolMachine& machine = pools_[pool];
  machine.clear_failure();
  machine.set_overrides_vetoes(command.ignore_vetoes);
  // Only `hapair takeover` overrides the rules that protect a silent partner.
  const bool only_moves = command.kind == OperatorCommand::Kind::move_pool;
  if (machine.in(PoolState::fencing)) {
    machine.claim().cause = command.force ? ClaimCause::force
                            : only_moves  ? ClaimCause::request
                                          : ClaimCause::operator_;
    return machine.join_decision(decision);
  }
  const bool retry = machine.in(PoolState::failed) || machine.awaits_retry();
  fire(now, pool,
       Trigger{command.force && !retry ? PoolEvent::operator_force : PoolEvent::operator_takeover, decision});
  machine.set_start_wanted(retry);
  if (only_moves && machine.claims()) machine.claim().cause = ClaimCause::request;
}

void PoolDriver::allow_takeover(PoolIndex pool) {
  pools_[pool].allow_takeover();
  moves_.allow_giveback(pool);
}

void PoolDriver::retry_takeovers() {
  for (PoolMachine& pool : pools_) pool.allow_takeover_unless_disk_failed();
}

}  // namespace hapair::agent
