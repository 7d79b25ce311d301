#include "agent/core/flow/storage_watch.h"

#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

// The partner repeats its request for consent in each status. Checking every time could cause an endless exchange.
constexpr Duration kAnswerStaysValid = std::chrono::seconds(1);

}  // namespace

void StorageWatch::run(Instant now) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const PoolMachine& machine = view_.pools[i];
    if (!machine.idle() || !view_.config.pools[i].has_storage) {
      seen_[i] = {};
    } else if (take_updates(now, i)) {
      driver_.check_storage(i, StorageCheck::Purpose::consent);
    } else if (const auto due = routine_at(i); due && now >= *due) {
      driver_.check_storage(i, StorageCheck::Purpose::routine);
    }
  }
}

bool StorageWatch::take_updates(Instant now, PoolIndex pool) {
  const StorageCheck& storage = view_.pools[pool].storage();
  const PartnerPool* theirs = view_.partner.pool(pool);
  const bool asks = theirs != nullptr && theirs->request == PoolRequest::answer;
  const Seen current{asks ? std::optional(view_.partner.view()->serial) : std::nullopt,
                     view_.inhibitions.stopped(pool)};
  const Seen before = std::exchange(seen_[pool], current);
  if ((asks && !before.question) || current.stopped != before.stopped) return true;
  return asks && current.question != before.question && !storage.pending(StorageCheck::Purpose::consent) &&
         now - storage.checked_at() >= kAnswerStaysValid;
}

std::optional<Instant> StorageWatch::routine_at(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  if (!machine.idle() || !view_.config.pools[pool].has_storage || machine.storage().pending()) return std::nullopt;
  const EnginePolicy& policy = view_.config.policy;
  return machine.storage().checked_at() + (machine.storage().in_use() ? policy.stray_probe : policy.standby_probe);
}

void StorageWatch::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) wakeup.at(routine_at(i));
}

}  // namespace hapair::agent
