#include "agent/core/flow/pool_overlap.h"

#include <algorithm>

namespace hapair::agent {
namespace {

// Whether the pool has the same disks and addresses on the partner.
bool partner_has(const PartnerView& view, PoolIndex pool, const PoolPlan& plan) {
  return view.pools[pool].configured && view.pools[pool].full_digests.usage == plan.full_digests.usage;
}

bool partner_will_have(const PartnerView& view, PoolIndex pool, const PoolName& name, const ChangePools& request) {
  const auto next = std::ranges::find(request.pools, name, &PoolPlan::name);
  return next != request.pools.end() && partner_has(view, pool, *next);
}

}  // namespace

std::uint16_t PoolOverlap::agreed_usage(PoolIndex pool) const {
  const PoolPlan& plan = config.pools[pool];
  return partner_has(*partner.view(), pool, plan) ? plan.usage_digest : kUsageDiffers;
}

std::optional<std::string> PoolOverlap::against_start(PoolIndex pool) const {
  const std::optional<PartnerView>& view = partner.view();
  if (!view || partner_has(*view, pool, config.pools[pool])) return std::nullopt;
  for (PoolIndex other = 0; other < pools.size(); ++other) {
    const PoolPlan& plan = config.pools[other];
    if (other == pool || pools[other].held_here() || partner_has(*view, other, plan)) continue;
    const PartnerPool& theirs = view->pools[other];
    // If each node is about to start one of the two pools, the pool whose name sorts first has priority.
    const bool about_to_start = theirs.state == PoolState::asking || pools[other].in(PoolState::released);
    const bool goes_first = plan.name.view() < config.pools[pool].name.view() || !partner.responds();
    if (may_run(theirs) || theirs.claim.value() != 0 || (about_to_start && goes_first)) return plan.name.text();
  }
  return view->unknown_pool.empty() ? std::nullopt : std::optional(view->unknown_pool);
}

std::optional<std::string> PoolOverlap::against_reload(PoolIndex pool, const ChangePools& request) const {
  const std::optional<PartnerView>& view = partner.view();
  const PoolName& name = config.pools[pool].name;
  if (partner.proven_down() || (view && partner.responds() && partner_will_have(*view, pool, name, request)))
    return std::nullopt;
  for (PoolIndex other = 0; other < pools.size(); ++other) {
    const PoolPlan& plan = config.pools[other];
    if (other == pool || pools[other].held_here()) continue;
    const bool takes_from_it = std::ranges::count(request.moves, ChangePools::Move{plan.name, name}) > 0;
    const bool changed_there = view && (partner.lacks(other) || partner_will_have(*view, other, plan.name, request));
    const bool as_before = !view || partner_has(*view, other, plan);
    if (view && view->reloading && !partner.responds()) return plan.name.text();
    if (takes_from_it ? !changed_there || !partner.responds() : !changed_there && !as_before) return plan.name.text();
  }
  return !view || view->unknown_pool.empty() ? std::nullopt : std::optional(view->unknown_pool);
}

}  // namespace hapair::agent
