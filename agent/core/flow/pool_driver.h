// The only class that changes a pool or its claim. It fires events at the pools, and passes each transition on to the
// classes that keep their own state for each pool.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/view/engine_state.h"

namespace hapair::agent {

class PoolDriver {
 public:
  PoolDriver(const EngineState& view, Pools& pools, PartnerOwnership& ownership, LeaseSource& source, PowerPoll& power,
             Placement& placement, PlannedMoves& moves)
      : view_(view),
        pools_(pools),
        ownership_(ownership),
        source_(source),
        power_(power),
        placement_(placement),
        moves_(moves) {}

  // Returns true if a row of the table was taken.
  bool fire(Instant now, PoolIndex pool, std::optional<Trigger> trigger);
  // Fires the event under the pool's current decision.
  bool fire(Instant now, PoolIndex pool, std::optional<PoolEvent> event);

  // These run resource actions, or continue after one.
  void probe(Instant now, PoolIndex pool) { fire(now, pool, pools_[pool].probe(now)); }
  void inspect(Instant now, ResourceId id) { pools_[id.pool].inspect(now, id.resource); }
  void check_storage(PoolIndex pool, StorageCheck::Purpose purpose) { pools_[pool].check_storage(purpose); }
  // `call` runs one of PoolSequence's actions.
  template <class Call>
  void run_sequence(Instant now, PoolIndex pool, Call call) {
    fire(now, pool, pools_[pool].with_sequence(now, call));
  }
  void release_start(ResourceId id, const StorageProof& proof, bool late) {
    pools_[id.pool].release_start(id.resource, proof, late);
  }
  void withdraw_start(Instant now, ResourceId id, const std::string& refusal) {
    fire(now, id.pool, pools_[id.pool].withdraw_start(now, id.resource, refusal));
  }
  void on_action_done(Instant now, const ActionDone& done);
  void on_storage_checked(Instant now, const StorageChecked& result);
  void on_vetoes(Instant now, const VetoDone& done);
  void on_written(Instant now, std::uint64_t generation, bool disk_recovered);
  void on_write_failed(Instant now, std::uint64_t generation);
  void tick(Instant now);
  // Call when maintenance begins or ends.
  void apply_maintenance(Instant now);
  void hurry_monitor(Instant now, const ResourceSuspect& suspect);
  void hurry_starts(PoolIndex pool) { pools_[pool].hurry_starts(); }
  // Monitors the disk reservations now: the partner may have taken them while this node was paused or cut off.
  void check_reservations(Instant now);

  void take_for_operator(Instant now, PoolIndex pool, const OperatorCommand& command, std::uint64_t decision);
  // Blocks automatic takeover of the pool until it is allowed again.
  void refuse_takeover(PoolIndex pool) { pools_[pool].refuse_takeover(); }
  void allow_takeover(PoolIndex pool);
  // Allows automatic takeovers again, except those blocked by a failed write to the state disk.
  void retry_takeovers();
  void set_fence_failed(PoolIndex pool, bool failed) { pools_[pool].claim().fence_failed = failed; }

  // The following functions cause no state transition.
  void update_monitoring(PoolIndex pool);
  void watch_partner_mounts();
  void begin(Instant now, PoolIndex pool) { pools_[pool].begin(now); }
  void explain(PoolIndex pool, std::string reason) { pools_[pool].explain(std::move(reason)); }
  void open_decision(Instant now, PoolIndex pool, std::uint64_t decision) { pools_[pool].open_decision(now, decision); }
  void join_decision(PoolIndex pool, std::uint64_t decision) { pools_[pool].join_decision(decision); }
  void clear_failure(PoolIndex pool) { pools_[pool].clear_failure(); }
  void expire_failures(Instant now, PoolIndex pool) { pools_[pool].expire_failures(now); }
  bool take_timeout(Instant now, PoolIndex pool) { return pools_[pool].take_timeout(now); }
  void take_times(Instant now, PoolIndex pool) { pools_[pool].take_times(now); }
  void set_foreign_storage(PoolIndex pool, std::vector<StorageKey> keys) {
    pools_[pool].set_foreign_storage(std::move(keys));
  }
  void stop_for_poison(PoolIndex pool) { pools_[pool].stop_for_poison(); }

  // How often each row of transitions() was taken.
  [[nodiscard]] const std::vector<std::uint64_t>& rows_taken() const { return rows_taken_; }

 private:
  std::optional<PoolEvent> enter(Instant now, PoolIndex pool);

  const EngineState& view_;
  Pools& pools_;
  PartnerOwnership& ownership_;
  LeaseSource& source_;
  PowerPoll& power_;
  Placement& placement_;
  PlannedMoves& moves_;
  std::vector<std::uint64_t> rows_taken_ = std::vector<std::uint64_t>(transitions().size());
};

}  // namespace hapair::agent
