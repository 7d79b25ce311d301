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

struct PoolEdition {
  bool has_lun = false;
  std::array<std::uint64_t, kLunSlot + 1> definitions{};  // by slot
};
using Editions = std::array<PoolEdition, 2>;  // by pool

class Configuration {
 public:
  // `slots` has every resource of every pool.
  [[nodiscard]] agent::ChangePools active(const std::vector<agent::PoolPlan>& slots) const;
  agent::ChangePools begin_reload(const std::vector<agent::PoolPlan>& slots, const Editions& next);
  void swap();
  void end_reload() { other_.reset(); }

  [[nodiscard]] bool reloading() const { return other_.has_value(); }
  [[nodiscard]] const Editions& editions() const { return active_; }
  [[nodiscard]] agent::ResourceId slot_of(agent::ResourceId place) const;
  // Nothing if the slot is not configured.
  [[nodiscard]] std::optional<std::uint64_t> definition(agent::ResourceId slot) const;

 private:
  Editions active_{};
  std::optional<Editions> other_;
};

}  // namespace hapair::world
