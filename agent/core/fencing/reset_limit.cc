#include "agent/core/fencing/reset_limit.h"

#include <algorithm>

namespace hapair::agent {

ResetLimit::ResetLimit(const EngineConfig& config, OwnershipStore& store, const PartnerTracker& partner,
                       const Pools& pools)
    : config_(config), store_(store), partner_(partner), pools_(pools) {}

bool ResetLimit::request(const std::vector<PoolIndex>& stuck) {
  bool stored = true;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const bool wanted = std::ranges::count(stuck, i) > 0;
    if (store_.wanted(i).resets.requested != wanted) store_.edit(i).resets.requested = wanted;
    stored &= store_.durable(i).resets.requested == wanted;
  }
  return stored;
}

void ResetLimit::clear(PoolIndex pool) {
  if (store_.wanted(pool).resets.count == 0) return;
  store_.edit(pool).resets = {.requested = store_.wanted(pool).resets.requested};
}

void ResetLimit::update(Instant now) {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (store_.wanted(i).resets.count == 0) continue;
    const bool there = partner_.responds() && partner_.view() && partner_.pool(i)->state == PoolState::serving;
    const bool served = there || pools_[i].in(PoolState::serving);
    served_since_[i] = served ? std::optional(served_since_[i].value_or(now)) : std::nullopt;
    if (served && !store_.wanted(i).resets.served) store_.edit(i).resets.served = true;
    if (const auto at = expires_at(i); at && now >= *at) clear(i);
  }
}

std::optional<Instant> ResetLimit::expires_at(PoolIndex pool) const {
  const std::optional<Instant>& since = served_since_[pool];
  if (!since || store_.wanted(pool).resets.count == 0) return std::nullopt;
  return *since + config_.pools[pool].limits.failure_timeout;
}

void ResetLimit::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < pools_.size(); ++i) wakeup.at(expires_at(i));
}

}  // namespace hapair::agent
