#include "tests/scenario/configuration.h"

#include <utility>

namespace hapair::world {
namespace {

constexpr std::size_t kLunPlace = 3;
constexpr std::uint64_t kOnSpare = 1000;  // is added to the definition of such a LUN

agent::ChangePools pools_of(std::vector<agent::PoolPlan> plans, const Editions& editions) {
  std::uint64_t hash = 7;
  if (!editions[kThirdPool].uses_spare()) plans.pop_back();
  for (std::size_t pool = 0; pool < plans.size(); ++pool) {
    std::vector<agent::ResourcePlan>& resources = plans[pool].resources;
    for (std::size_t slot = 0; slot <= kLunSlot; ++slot)
      resources[slot].definition = editions.at(pool).definitions.at(slot);
    resources[kLunSlot].bypasses_gate = true;
    if (editions.at(pool).lun_on_spare) resources[kLunSlot].definition += kOnSpare;
    if (editions.at(pool).has_lun) {
      std::swap(resources[kLunPlace], resources[kLunSlot]);
    } else {
      resources.pop_back();
    }
    std::uint64_t digest = resources.size();
    for (const agent::ResourcePlan& resource : resources) digest = digest * 31 + resource.definition;
    plans[pool].digest = static_cast<std::uint16_t>(digest);
    plans[pool].usage_digest = editions.at(pool).usage_digest();
    plans[pool].full_digests = {digest, plans[pool].usage_digest};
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
  agent::ChangePools change = pools_of(slots, next);
  for (agent::PoolIndex from = 0; from < kAllPools; ++from) {
    for (agent::PoolIndex to = 0; to < kAllPools; ++to) {
      if (from != to && active_.at(from).uses_spare() && next.at(to).uses_spare())
        change.moves.push_back({slots[from].name, slots[to].name});
    }
  }
  return change;
}

Editions with_spare_disk_in(Editions editions, agent::PoolIndex pool) {
  for (agent::PoolIndex each = 0; each < kAllPools; ++each) {
    PoolEdition& edition = editions.at(each);
    if (each == pool || edition.lun_on_spare) edition.has_lun = edition.lun_on_spare = each == pool;
  }
  return editions;
}

DiskIndex Configuration::disk_of(agent::ResourceId slot) const {
  return slot.resource == kLunSlot && active_.at(slot.pool).lun_on_spare ? kSpareDisk : slot.pool;
}

bool Configuration::drops_spare(agent::PoolIndex pool) const {
  return active_.at(pool).uses_spare() && other_ && !other_->at(pool).uses_spare();
}

void Configuration::swap() {
  if (other_) std::swap(active_, *other_);
}

agent::ResourceId Configuration::slot_of(agent::ResourceId place) const {
  if ((!active_.at(place.pool).has_lun && place.pool != kThirdPool) || place.resource < kLunPlace) return place;
  return {place.pool, place.resource == kLunPlace ? kLunSlot : kLunPlace};
}

std::optional<std::uint64_t> Configuration::definition(agent::ResourceId slot) const {
  const PoolEdition& edition = active_.at(slot.pool);
  if (slot.pool >= listed_pools() || (slot.resource == kLunSlot && !edition.has_lun)) return std::nullopt;
  return edition.definitions.at(slot.resource) + (disk_of(slot) == kSpareDisk ? kOnSpare : 0);
}

}  // namespace hapair::world
