// The ownership record in three versions: wanted, being written, and on disk. A restarted hapaird may find any of them.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "agent/core/model/boot_memory.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/model.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class OwnershipStore {
 public:
  enum class Write : std::uint8_t { stale, same_health, health_changed };
  static constexpr Duration kRetry = std::chrono::seconds(1);

  explicit OwnershipStore(const EngineConfig& config);

  // Takes the record that was found at the start. Fails with the name of a pool that runs under a lease but is missing
  // from the configuration.
  std::expected<void, PoolName> load(const std::optional<DurableState>& found, const BootId& boot_id,
                                     const std::vector<KeptPool>& kept = {});

  PoolDurable& edit(PoolIndex pool) { return changed().pools[pool]; }
  Inhibitions& edit_inhibitions() { return changed().inhibitions; }
  std::vector<FenceStamp>& edit_fences() { return changed().fences; }
  StandbyDirectives& edit_standby() { return changed().standby; }
  PairRecord& edit_pair() { return changed().pair; }
  void acquire(PoolIndex pool, Epoch epoch);
  // The pool is stopped. If this node held it, it stays its own.
  void keep(PoolIndex pool);
  // Ends the possession without a release, so the next start needs a new permit.
  void give_up(PoolIndex pool);
  void release(PoolIndex pool);
  void roll_back(PoolIndex pool);

  // Only one write runs at a time, so a failure affects no later write. `urgent` skips the pause after a failure.
  std::optional<PersistRequest> next_write(Instant now, bool urgent);
  Write on_written(std::uint64_t generation);
  Write on_failed(Instant now, std::uint64_t generation, bool untouched = false);
  // Writes the record again, to test that the disk is still writable.
  void rewrite() { dirty_ = true; }

  [[nodiscard]] const PoolDurable& wanted(PoolIndex pool) const { return wanted_.pools[pool]; }
  [[nodiscard]] const PoolDurable& durable(PoolIndex pool) const { return durable_.pools[pool]; }
  [[nodiscard]] const DurableState& wanted() const { return wanted_; }
  [[nodiscard]] const DurableState& durable() const { return durable_; }
  template <class Condition>
  [[nodiscard]] bool in_any_version(PoolIndex pool, Condition condition) const {
    return condition(wanted(pool)) || condition(durable(pool)) ||
           (in_flight_ && condition(in_flight_->state.pools[pool]));
  }

  // Whether some version of the record that may be on disk relies on the partner's lease.
  [[nodiscard]] bool may_be_armed() const {
    return wanted_.pair.armed || durable_.pair.armed || (in_flight_ && in_flight_->state.pair.armed) || doubtful_;
  }
  [[nodiscard]] const std::optional<KeptPool>& kept(PoolIndex pool) const { return kept_[pool]; }

  [[nodiscard]] const BootId& boot_id() const { return boot_id_; }
  // A pool that was started here in this boot but is missing from the configuration; otherwise empty.
  [[nodiscard]] const PoolName& unlisted_pool() const { return unlisted_; }
  // The write that will contain the edits made so far.
  [[nodiscard]] std::uint64_t next_generation() const { return generation_ + 1; }
  [[nodiscard]] bool writing() const { return in_flight_.has_value(); }
  [[nodiscard]] bool flushed() const { return !writing() && !dirty_; }
  [[nodiscard]] bool failing() const { return retry_at_.has_value(); }
  // True if a failed write may have reached the disk, recording that this node holds a pool or relies on a lease. The
  // partner's requests are not answered until a write succeeds.
  [[nodiscard]] bool doubtful() const { return doubtful_; }
  [[nodiscard]] std::optional<Instant> next_wakeup() const { return in_flight_ ? std::nullopt : retry_at_; }

 private:
  DurableState& changed() {
    dirty_ = true;
    return wanted_;
  }

  NodeName self_;
  BootId boot_id_;
  PoolName unlisted_;
  DurableState wanted_;
  DurableState durable_;
  std::vector<std::optional<KeptPool>> kept_;
  std::optional<PersistRequest> in_flight_;
  std::uint64_t generation_ = 0;
  std::optional<Instant> retry_at_;
  bool dirty_ = false;
  bool doubtful_ = false;
};

}  // namespace hapair::agent
