#include "agent/core/fencing/fence_limit.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "agent/core/model/inhibition.h"
#include "agent/core/model/model.h"

namespace hapair::agent {

FenceLimit::FenceLimit(const EngineConfig& config, const Lifecycle& lifecycle, OwnershipStore& store)
    : config_(config), lifecycle_(lifecycle), store_(store) {}

void FenceLimit::count(Instant now) {
  std::vector<FenceStamp>& fences = store_.edit_fences();
  fences.push_back({lifecycle_.wall(now), now});
  if (fences.size() > kFencesKept) fences.erase(fences.begin());
}

void FenceLimit::refund() {
  if (!store_.wanted().fences.empty()) store_.edit_fences().pop_back();
}

void FenceLimit::rebase(Instant now) {
  constexpr WallTime kLongAgo = std::chrono::hours(24 * 365);
  for (FenceStamp& fence : store_.edit_fences()) {
    fence.when = now - std::clamp(lifecycle_.wall(now) - fence.wall, WallTime::zero(), kLongAgo);
  }
}

std::optional<std::uint32_t> FenceLimit::left(Instant now) const {
  const EnginePolicy& policy = config_.policy;
  if (policy.fence_limit == 0 || !policy.fences) return std::nullopt;
  return static_cast<std::uint32_t>(std::max<std::ptrdiff_t>(policy.fence_limit - recent(now), 0));
}

bool FenceLimit::exceeded(Instant now) const {
  return reached(now) && recent(now) >= std::min<std::ptrdiff_t>(config_.policy.fence_limit + 1, kFencesKept);
}

std::ptrdiff_t FenceLimit::recent(Instant now) const {
  return std::ranges::count_if(store_.wanted().fences,
                               [&](const FenceStamp& fence) { return now - fence.when < config_.policy.fence_window; });
}

Instant FenceLimit::lifts_at() const {
  return (store_.wanted().fences.end() - config_.policy.fence_limit)->when + config_.policy.fence_window;
}

}  // namespace hapair::agent
