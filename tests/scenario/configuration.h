// One simulated node's configuration of the pools, which a reload can change.
//
// The world numbers a pool's resources by slot, and the engine by their place in the active list. The two differ
// while the optional LUN is configured, because it has the last slot but not the last place.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/model/engine_events.h"

namespace hapair::world {

inline constexpr std::size_t kLunSlot = 4;
// A reload can add a third pool. No service is demanded of it.
inline constexpr agent::PoolIndex kThirdPool = 2;
inline constexpr agent::PoolIndex kAllPools = 3;
// Each pool has the disk with its own number. One pool's LUN may be on a spare disk.
using DiskIndex = std::size_t;
inline constexpr DiskIndex kSpareDisk = kAllPools;

struct PoolEdition {
  bool has_lun = false;
  std::array<std::uint64_t, kLunSlot + 1> definitions{};  // by slot
  bool lun_on_spare = false;

  [[nodiscard]] bool uses_spare() const { return has_lun && lun_on_spare; }
  // The definitions stand for parameters that name no disk.
  [[nodiscard]] std::uint16_t usage_digest() const { return uses_spare() ? 2 : 1; }
  bool operator==(const PoolEdition&) const = default;
};
using Editions = std::array<PoolEdition, kAllPools>;  // by pool; the third one is listed while it uses the spare disk

// With kAllPools, no pool has it.
Editions with_spare_disk_in(Editions editions, agent::PoolIndex pool);

class Configuration {
 public:
  // `slots` has every resource of every pool.
  [[nodiscard]] agent::ChangePools active(const std::vector<agent::PoolPlan>& slots) const;
  agent::ChangePools begin_reload(const std::vector<agent::PoolPlan>& slots, const Editions& next);
  void swap();
  void end_reload() { other_.reset(); }
  void replace(const Editions& editions) { active_ = editions; }

  [[nodiscard]] bool reloading() const { return other_.has_value(); }
  [[nodiscard]] const Editions& editions() const { return active_; }
  [[nodiscard]] agent::ResourceId slot_of(agent::ResourceId place) const;
  [[nodiscard]] DiskIndex disk_of(agent::ResourceId slot) const;
  // Now, or after the reload that is under way.
  [[nodiscard]] bool may_use_spare(agent::PoolIndex pool) const {
    return active_.at(pool).uses_spare() || (other_ && other_->at(pool).uses_spare());
  }
  [[nodiscard]] bool drops_spare(agent::PoolIndex pool) const;
  [[nodiscard]] std::size_t listed_pools() const { return active_[kThirdPool].uses_spare() ? kAllPools : kThirdPool; }
  // Nothing if the slot is not configured.
  [[nodiscard]] std::optional<std::uint64_t> definition(agent::ResourceId slot) const;

 private:
  Editions active_{};
  std::optional<Editions> other_;
};

}  // namespace hapair::world
