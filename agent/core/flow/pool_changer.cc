#include "agent/core/flow/pool_changer.h"

#include <algorithm>
#include <utility>

#include "agent/core/flow/pool_overlap.h"
#include "agent/core/messages/pool_messages.h"
#include "ccm/base/check.h"

namespace hapair::agent {

using msg::ChangeObstacle;

void PoolChanger::begin(Instant now, const ChangePools& request) {
  HAPAIR_CHECK(!active(), "one change at a time");
  request_ = request;
  targets_.clear();
  removed_.clear();
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const auto next = std::ranges::find(request.pools, config_.pools[i].name, &PoolPlan::name);
    if (next == request.pools.end()) {
      removed_.push_back(i);
    } else if (PoolChange change = plan_change(config_.pools[i].resources, next->resources); !change.empty()) {
      targets_.push_back({i, *next, std::move(change)});
    }
  }
  if (const Refused found = obstacle(); !found.why.empty()) return out_.send(PoolsChanged{found.why, found.passes});
  phase_ = Phase::stopping;
  swapped_ = false;
  for (const PoolIndex pool : removed_) inhibitions_.set_removing(pool, true);
  retire(now);
}

Refused PoolChanger::obstacle() const {
  if (!view_.lifecycle.active() || view_.lifecycle.shutting_down()) return text(0, ChangeObstacle::shutdown);
  for (const Target& target : targets_) {
    const PoolMachine& pool = view_.pools[target.pool];
    if (!pool.sequence().can_retire(target.change))
      return {text(target.pool, ChangeObstacle::busy, text_of(pool.state())), true};
  }
  for (const PoolIndex pool : removed_) {
    if (!view_.placement().decides_takeovers() &&
        !view_.pools[pool].in(PoolState::unsettled, PoolState::elsewhere, PoolState::released))
      return text(pool, ChangeObstacle::still_served);
  }
  return storage_obstacle();
}

// A reload must not remove storage that is in use here, or start a resource that the partner may still hold.
Refused PoolChanger::storage_obstacle() const {
  const auto in_use = [this](PoolIndex pool) {
    return text(pool, ChangeObstacle::action_failed,
                out_.render(msg::StorageNotFreed{view_.pools[pool].storage().holder()}));
  };
  for (const Target& target : targets_) {
    const PoolMachine& pool = view_.pools[target.pool];
    const bool serving = pool.in(PoolState::serving);
    if (pool.storage().awaited()) return {text(target.pool, ChangeObstacle::busy, text_of(pool.state())), true};
    if (target.change.drops() && pool.storage().in_use() && !serving) return in_use(target.pool);
    if (!serving || !target.change.starts()) continue;
    if (const auto other = PoolOverlap{config_, partner_, view_.pools}.against_reload(target.pool, request_))
      return out_.render(target.pool, msg::MayOverlap{*other});
  }
  for (const PoolIndex pool : removed_) {
    if (view_.pools[pool].idle() && view_.pools[pool].storage().in_use()) return in_use(pool);
  }
  return {};
}

bool PoolChanger::advance(Instant now) {
  if (phase_ == Phase::idle) return false;
  if (phase_ == Phase::starting) return follow_starts(now);
  if (Refused problem = interruption(); !problem.why.empty()) {
    if (phase_ == Phase::undoing) problem.why = problem_ + "; then " + problem.why;
    finish(now, problem);
    return true;
  }
  if (!ready_to_swap()) return false;
  swap(now);
  if (phase_ == Phase::undoing) {
    finish(now, problem_);
  } else {
    phase_ = Phase::starting;
  }
  return true;
}

Refused PoolChanger::interruption() const {
  for (const Target& target : targets_) {
    const PoolMachine& pool = view_.pools[target.pool];
    if (pool.sequence().stop_refused())
      return text(target.pool, ChangeObstacle::action_failed, pool.sequence().request_failure());
    if (!pool.sequence().retiring()) return text(target.pool, ChangeObstacle::interrupted, pool.reason());
    if (target.checked && !pool.storage().pending() && pool.storage().in_use())
      return text(target.pool, ChangeObstacle::action_failed,
                  out_.render(msg::StorageNotFreed{pool.storage().holder()}));
  }
  if (phase_ == Phase::undoing) return {};
  if (view_.lifecycle.shutting_down()) return text(0, ChangeObstacle::shutdown);
  for (const PoolIndex pool : removed_) {
    if (store_.failing()) return text(pool, ChangeObstacle::record_unwritable);
    if (view_.pools[pool].in(PoolState::failed))
      return text(pool, ChangeObstacle::action_failed, view_.pools[pool].failure());
  }
  return storage_obstacle();
}

bool PoolChanger::ready_to_swap() {
  const bool retired = std::ranges::all_of(
      targets_, [this](const Target& target) { return view_.pools[target.pool].sequence().retired(); });
  // The partner's digests decide whether this change is safe, so they must be current.
  const bool partner_reloads = partner_.responds() && partner_.view() && partner_.view()->reloading;
  if (!retired || (phase_ == Phase::stopping && partner_reloads)) return false;
  bool freed = true;
  for (Target& target : targets_) {
    const PoolMachine& pool = view_.pools[target.pool];
    if (!pool.in(PoolState::serving) || !target.change.drops()) continue;
    if (!std::exchange(target.checked, true)) driver_.check_storage(target.pool, StorageCheck::Purpose::reload);
    freed &= !pool.storage().pending();
  }
  return freed &&
         (phase_ == Phase::undoing || std::ranges::all_of(removed_, [this](PoolIndex pool) { return has_left(pool); }));
}

// The restarted hapaird will not know a removed pool, so the record must not show it as held or leased.
bool PoolChanger::has_left(PoolIndex pool) {
  if (!view_.pools[pool].in(PoolState::unsettled, PoolState::elsewhere)) return false;
  if (view_.pools[pool].storage().pending(StorageCheck::Purpose::consent)) return false;
  store_.give_up(pool);
  return !store_.in_any_version(pool, [](const PoolDurable& record) { return record.held || record.leased; });
}

bool PoolChanger::follow_starts(Instant now) {
  for (const Target& target : targets_) {
    const PoolSequence& sequence = view_.pools[target.pool].sequence();
    if (sequence.request_failure().empty() || !sequence.on_trial()) continue;
    problem_ = text(target.pool, ChangeObstacle::action_failed, sequence.request_failure());
    const bool all_at_rest = std::ranges::all_of(targets_, [this](const Target& each) {
      const PoolMachine& pool = view_.pools[each.pool];
      return pool.in(PoolState::serving) || pool.sequence().can_retire(each.change);
    });
    if (all_at_rest) {
      phase_ = Phase::undoing;
      retire(now);
    } else {
      finish(now, problem_);
    }
    return true;
  }
  if (std::ranges::any_of(targets_,
                          [this](const Target& target) { return view_.pools[target.pool].sequence().on_trial(); }))
    return false;
  finish(now, {});
  return true;
}

void PoolChanger::retire(Instant now) {
  for (const Target& target : targets_) {
    driver_.run_sequence(now, target.pool, [&](PoolSequence& sequence) { return sequence.retire(now, target.change); });
  }
}

void PoolChanger::swap(Instant now) {
  out_.send(SwapResources{});
  swapped_ = !swapped_;
  for (Target& target : targets_) {
    PoolPlan& plan = config_.pools[target.pool];
    std::swap(plan.resources, target.other.resources);
    std::swap(plan.has_storage, target.other.has_storage);
    std::swap(plan.storage, target.other.storage);
    std::swap(plan.storage_digest, target.other.storage_digest);
    std::swap(plan.reserves_disks, target.other.reserves_disks);
    std::swap(plan.may_reset_node, target.other.may_reset_node);
    const PoolMachine& pool = view_.pools[target.pool];
    if (!pool.in(PoolState::serving) && !pool.disk_refused()) driver_.clear_failure(target.pool);
    standby_.hurry(target.pool);
    driver_.run_sequence(now, target.pool, [&](PoolSequence& sequence) {
      return sequence.replace(now, plan.resources, target.change, phase_ == Phase::stopping);
    });
    target.change = plan_change(plan.resources, target.other.resources);
    target.checked = false;
  }
}

// The removed pools stay stopped if the new configuration is in force, because the daemon then restarts without them.
void PoolChanger::finish(Instant now, const Refused& problem) {
  for (const Target& target : targets_) {
    driver_.run_sequence(now, target.pool, [now](PoolSequence& sequence) { return sequence.resume(now); });
  }
  for (const PoolIndex pool : removed_) inhibitions_.set_removing(pool, swapped_);
  if (swapped_) publish_digests(now);
  phase_ = Phase::idle;
  out_.send(PoolsChanged{problem.why, problem.passes});
}

// Publish only at the end. The partner may then start a resource that left a pool, so an undo is no longer safe.
void PoolChanger::publish_digests(Instant now) {
  config_.shared_config_hash = request_.shared_config_hash;
  for (const Target& target : targets_) {
    config_.pools[target.pool].digest = target.other.digest;
    config_.pools[target.pool].usage_digest = target.other.usage_digest;
    config_.pools[target.pool].full_digests = target.other.full_digests;
  }
  if (partner_.view()) partner_.compare_configuration(now, false);
}

std::string PoolChanger::text(PoolIndex pool, ChangeObstacle obstacle, std::string_view detail) const {
  return out_.render(pool, msg::ChangeFailed{obstacle, detail});
}

}  // namespace hapair::agent
