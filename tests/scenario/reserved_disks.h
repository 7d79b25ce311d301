// The SCSI reservations of the two pools' disks, and what hapair-reserve would answer about them.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "agent/core/model/engine_events.h"
#include "tests/scenario/checker.h"

namespace hapair::world {

class ReservedDisks {
 public:
  void set_reached(NodeIndex node, bool reached) { reached_.at(node) = reached; }
  void set_reservable(agent::PoolIndex pool, bool reservable) { reservable_.at(pool) = reservable; }
  void freeze_counters(bool frozen = true) { counters_move_ = !frozen; }
  // In addition to the usual time.
  void set_sign_time(NodeIndex node, Duration time) { sign_times_.at(node) = time; }
  void repair() {
    reached_.fill(true);
    sign_times_ = {};
  }
  // Its keys stay on the disks.
  void on_power_off(NodeIndex node) { recorded_.at(node) = kept_.at(node) = {}; }
  void forget(NodeIndex node, agent::PoolIndex pool) { recorded_.at(node).at(pool) = false; }
  bool take(NodeIndex node, agent::PoolIndex pool, bool preempt);
  void stop(NodeIndex node, agent::PoolIndex pool, agent::DiskCare care);
  // The first step of a fence. It raises the counters, as a sign of life does.
  void register_key(NodeIndex node);
  bool fence(NodeIndex node);
  agent::SignGiven give_sign(NodeIndex node);

  [[nodiscard]] agent::SignsRead read_signs(NodeIndex node) const;
  [[nodiscard]] bool reached(NodeIndex node) const { return reached_.at(node); }
  [[nodiscard]] bool signs_work() const {
    return counters_move_ && reached_[0] && reached_[1] && sign_times_ == std::array<Duration, 2>{};
  }
  [[nodiscard]] Duration sign_time(NodeIndex node) const { return sign_times_.at(node); }
  [[nodiscard]] bool holds(NodeIndex node, agent::PoolIndex pool) const;
  // The partner has taken a disk that this node has on record.
  [[nodiscard]] bool preempted(NodeIndex node) const {
    return (recorded_.at(node)[0] && refuses_writes(node, 0)) || (recorded_.at(node)[1] && refuses_writes(node, 1));
  }
  // A node sends a sign only after the answer to its previous one, so it has then seen a refusal.
  [[nodiscard]] bool knows_preemption(NodeIndex node) const { return preempted(node) && refused_signs_.at(node) > 1; }
  [[nodiscard]] bool holds_all(NodeIndex node) const {
    return (!reservable_[0] || holders_[0] == node) && (!reservable_[1] || holders_[1] == node);
  }
  [[nodiscard]] bool refuses_writes(NodeIndex node, agent::PoolIndex pool) const {
    return pool < kPools && holders_.at(pool) == 1 - node;
  }
  // A start of the reservation that does not preempt, on the partner's disk. It fails, and nothing else is started.
  [[nodiscard]] bool refuses_start(NodeIndex node, const agent::RunResource& start) const {
    return start.resource.resource == 0 && start.care == agent::DiskCare::partner_may_serve &&
           refuses_writes(node, start.resource.pool);
  }

 private:
  std::array<int, 2> refused_signs_{};  // in a row
  static constexpr std::size_t kPools = 2;

  std::array<std::optional<NodeIndex>, kPools> holders_;
  std::array<std::uint64_t, kPools> counters_{};
  std::array<std::array<bool, kPools>, 2> recorded_{};  // HeldRecord, by node
  std::array<std::array<bool, kPools>, 2> kept_{};
  std::array<Duration, 2> sign_times_{};
  std::array<bool, 2> reached_{true, true};
  std::array<bool, kPools> reservable_{true, true};
  bool counters_move_ = true;
};

}  // namespace hapair::world
