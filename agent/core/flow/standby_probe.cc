#include "agent/core/flow/standby_probe.h"

#include <algorithm>

#include "agent/core/model/transitions.h"

namespace hapair::agent {

// A resource started outside hapair blocks the partner's start, so probe it in every idle state until it stops.
bool StandbyProbe::applies(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  return machine.in(PoolState::elsewhere) || (machine.idle() && machine.sequence().any_stray());
}

std::optional<Instant> StandbyProbe::due_at(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (!applies(pool) || !machine.sequence().idle() || machine.sequence().retiring() ||
      view_.inhibitions.in_maintenance(pool))
    return std::nullopt;
  if (rounds_[pool].next > 0 || rounds_[pool].hurried) return machine.since();
  return std::max(rounds_[pool].ended_at, machine.since()) +
         (machine.sequence().any_stray() ? view_.config.policy.stray_probe : view_.config.policy.standby_probe);
}

void StandbyProbe::run(Instant now) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    Round& round = rounds_[i];
    if (!applies(i)) round.next = 0;
    if (view_.inhibitions.in_maintenance(i)) hurry(i);  // probe when maintenance ends
    if (const auto due = due_at(i); !due || now < *due) continue;
    const PoolSequence& sequence = view_.pools[i].sequence();
    const auto skipped = [&sequence](std::size_t resource) {
      return sequence.plan()[resource].monitor_interval == Duration{} && !sequence.status(resource).unusable;
    };
    while (round.next < sequence.plan().size() && skipped(round.next)) ++round.next;
    if (round.next < sequence.plan().size()) {
      driver_.inspect(now, {i, round.next++});
    } else {
      round = {.ended_at = now};
    }
  }
}

void StandbyProbe::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) wakeup.at(due_at(i));
}

}  // namespace hapair::agent
