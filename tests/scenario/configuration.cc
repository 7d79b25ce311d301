#include "tests/scenario/configuration.h"

#include <utility>

namespace hapair::world {
namespace {

constexpr std::size_t kLunPlace = 3;

agent::ChangePools pools_of(std::vector<agent::PoolPlan> plans, const Editions& editions) {
  std::uint64_t hash = 7;
  for (std::size_t pool = 0; pool < plans.size(); ++pool) {
    std::vector<agent::ResourcePlan>& resources = plans[pool].resources;
    for (std::size_t slot = 0; slot <= kLunSlot; ++slot)
      resources[slot].definition = editions.at(pool).definitions.at(slot);
    if (editions.at(pool).has_lun) {
      std::swap(resources[kLunPlace], resources[kLunSlot]);
    } else {
      resources.pop_back();
    }
    std::uint64_t digest = resources.size();
    for (const agent::ResourcePlan& resource : resources) digest = digest * 31 + resource.definition;
    plans[pool].digest = static_cast<std::uint16_t>(digest);
    hash = hash * 31 + digest;
  }
  return {std::move(plans), hash};
}

}  // namespace

agent::ChangePools Configuration::active(const std::vector<agent::PoolPlan>& slots) const {
  return pools_of(slots, active_);
}

agent::ChangePools Configuration::begin_reload(const std::vector<agent::PoolPlan>& slots, const Editions& next) {
  other_ = next;
  return pools_of(slots, next);
}

void Configuration::swap() {
  if (other_) std::swap(active_, *other_);
}

agent::ResourceId Configuration::slot_of(agent::ResourceId place) const {
  if (!active_.at(place.pool).has_lun || place.resource < kLunPlace) return place;
  return {place.pool, place.resource == kLunPlace ? kLunSlot : kLunPlace};
}

std::optional<std::uint64_t> Configuration::definition(agent::ResourceId slot) const {
  const PoolEdition& edition = active_.at(slot.pool);
  if (slot.resource == kLunSlot && !edition.has_lun) return std::nullopt;
  return edition.definitions.at(slot.resource);
}

}  // namespace hapair::world
