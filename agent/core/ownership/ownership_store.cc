#include "agent/core/ownership/ownership_store.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

OwnershipStore::OwnershipStore(const EngineConfig& config) : self_(config.self), kept_(config.pools.size()) {
  for (const PoolPlan& pool : config.pools) wanted_.pools.emplace_back().pool = pool.name;
  durable_ = wanted_;
}

std::expected<void, PoolName> OwnershipStore::load(const std::optional<DurableState>& found, const BootId& boot_id,
                                                   const std::vector<KeptPool>& kept) {
  boot_id_ = boot_id;
  if (!found) return {};
  const bool same_boot = found->boot_id == boot_id;
  PoolName dropped;
  for (const PoolDurable& entry : found->pools) {
    const auto it = std::ranges::find(wanted_.pools, entry.pool, &PoolDurable::pool);
    if (it == wanted_.pools.end()) {
      if (same_boot && (entry.leased || (entry.held && found->pair.bound))) dropped = entry.pool;
      if (same_boot && entry.held) unlisted_ = entry.pool;
      dirty_ |= entry.directive != Directive{};  // so that a re-added pool has no old directive
      continue;
    }
    *it = entry;
    it->leased = entry.leased && same_boot;
    // This release cannot keep such a lease, so the pool needs a new permit.
    it->held = entry.held && same_boot && !entry.leased;
    it->partner_boot = BootId();
    dirty_ |= entry.partner_boot.known() && same_boot;
    if (const KeptPool stopped{entry.pool, entry.epoch};
        same_boot && !entry.leased && std::ranges::count(kept, stopped) > 0)
      kept_[static_cast<std::size_t>(it - wanted_.pools.begin())] = stopped;
    if (std::exchange(it->resets.requested, false) && !same_boot)
      it->resets = {.count = std::min<std::uint8_t>(entry.resets.count + 1, ResetRecord::kLimit)};
    // While this node was down, the partner may have taken the pool without its consent.
    if (!same_boot) it->earlier_boot = true;
    it->claim = Epoch();  // the claim of an earlier hapaird is dropped
  }
  if (!dropped.empty() || !unlisted_.empty()) dirty_ = false;
  if (!dropped.empty()) return std::unexpected(dropped);
  wanted_.boot_id = found->boot_id;
  wanted_.inhibitions = found->inhibitions;
  wanted_.fences = found->fences;
  wanted_.standby = found->standby;
  wanted_.pair = found->pair;
  durable_ = wanted_;
  return {};
}

void OwnershipStore::acquire(PoolIndex pool, Epoch epoch) {
  PoolDurable& record = edit(pool);
  record.epoch = epoch;
  record.owner = self_;
  record.claim = {};
  record.held = true;
  record.released = record.earlier_boot = false;
  kept_[pool].reset();
}

void OwnershipStore::keep(PoolIndex pool) {
  if (!wanted(pool).held) return;
  kept_[pool] = {wanted(pool).pool, wanted(pool).epoch};
  edit(pool).held = false;
}

void OwnershipStore::give_up(PoolIndex pool) {
  if (wanted(pool).held) edit(pool).held = false;
  kept_[pool].reset();
}

void OwnershipStore::roll_back(PoolIndex pool) {
  const PoolDurable before = wanted(pool);
  wanted_.pools[pool] = durable_.pools[pool];
  wanted_.pools[pool].directive = before.directive;
  wanted_.pools[pool].unsynced = before.unsynced;
  wanted_.pools[pool].resets = before.resets;
  wanted_.pools[pool].agreed_usage = before.agreed_usage;
  wanted_.pools[pool].in_sync_at = before.in_sync_at;
  wanted_.pools[pool].held = false;  // the record on disk may predate the last stop
}

void OwnershipStore::release(PoolIndex pool) {
  PoolDurable& record = edit(pool);
  kept_[pool].reset();
  record.released = true;
  record.held = false;
  record.earlier_boot = false;
}

std::optional<PersistRequest> OwnershipStore::next_write(Instant now, bool urgent) {
  const bool paused = retry_at_ && now < *retry_at_ && !urgent;
  if (!dirty_ || in_flight_ || paused) return std::nullopt;
  dirty_ = false;
  wanted_.boot_id = boot_id_;
  in_flight_ = PersistRequest{++generation_, wanted_};
  return in_flight_;
}

OwnershipStore::Write OwnershipStore::on_written(std::uint64_t generation) {
  if (!in_flight_ || in_flight_->generation > generation) return Write::stale;
  durable_ = std::exchange(in_flight_, std::nullopt)->state;
  doubtful_ = false;
  return std::exchange(retry_at_, std::nullopt) ? Write::health_changed : Write::same_health;
}

OwnershipStore::Write OwnershipStore::on_failed(Instant now, std::uint64_t generation, bool untouched) {
  if (!in_flight_ || in_flight_->generation > generation) return Write::stale;
  for (PoolIndex i = 0; !untouched && i < durable_.pools.size(); ++i)
    doubtful_ |= in_flight_->state.pools[i].held && !durable(i).held;
  doubtful_ |= !untouched && in_flight_->state.pair.armed && !durable_.pair.armed;
  in_flight_.reset();
  dirty_ = true;
  return std::exchange(retry_at_, now + kRetry) ? Write::same_health : Write::health_changed;
}

}  // namespace hapair::agent
