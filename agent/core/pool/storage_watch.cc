#include "agent/core/pool/storage_watch.h"

#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

// The partner repeats its question in each publication. Checking for each could keep both nodes publishing forever.
constexpr Duration kAnswerStaysValid = std::chrono::seconds(1);

}  // namespace

StorageWatch::StorageWatch(const EngineConfig& config, const InhibitionSet& inhibitions, const PartnerTracker& partner,
                           Pools& pools)
    : config_(config), inhibitions_(inhibitions), partner_(partner), pools_(pools) {}

void StorageWatch::run(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    PoolMachine& machine = pools_[i];
    if (!machine.idle() || !config_.pools[i].has_storage) {
      seen_[i] = {};
    } else if (take_news(now, i)) {
      machine.check_storage(StorageCheck::Purpose::consent);
    } else if (const auto due = routine_at(i); due && now >= *due) {
      machine.check_storage(StorageCheck::Purpose::routine);
    }
  }
}

bool StorageWatch::take_news(Instant now, PoolIndex pool) {
  const StorageCheck& storage = pools_[pool].storage();
  const PartnerPool* theirs = partner_.pool(pool);
  const bool asks = theirs != nullptr && theirs->request == PoolRequest::answer;
  const Seen current{asks ? std::optional(partner_.view()->serial) : std::nullopt, inhibitions_.stopped(pool)};
  const Seen before = std::exchange(seen_[pool], current);
  if ((asks && !before.question) || current.stopped != before.stopped) return true;
  return asks && current.question != before.question && !storage.pending(StorageCheck::Purpose::consent) &&
         now - storage.checked_at() >= kAnswerStaysValid;
}

std::optional<Instant> StorageWatch::routine_at(PoolIndex pool) const {
  const PoolMachine& machine = pools_[pool];
  if (!machine.idle() || !config_.pools[pool].has_storage || machine.storage().pending()) return std::nullopt;
  const EnginePolicy& policy = config_.policy;
  return machine.storage().checked_at() + (machine.storage().in_use() ? policy.stray_probe : policy.standby_probe);
}

void StorageWatch::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < pools_.size(); ++i) wakeup.at(routine_at(i));
}

}  // namespace hapair::agent
