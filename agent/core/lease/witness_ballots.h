// Whether a ballot on the witness proves that the partner's copy can no longer be served. The argument is in
// agent/core/partner/copy_leases.h. Any ballot for this node can count, so a takeover needs no second one.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>
#include "agent/core/arbiter/lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class WitnessBallots {
 public:
  WitnessBallots(const PairState& view, const LeaseBasis& basis) : view_(view), basis_(basis) {}

  // Called at every step, before a ballot may begin.
  void update();
  void set_needed(PoolIndex pool, bool needed) { entries_[pool].needed = needed; }
  // `known` is the highest epoch that the partner may already take for harmless.
  void on_begun(PoolIndex pool, Epoch known);
  void on_decided(Instant now, PoolIndex pool, Epoch epoch);
  void add_wakeups(Wakeup& wakeup) const;

  // The partner is bound by its promise.
  [[nodiscard]] bool available(PoolIndex pool) const { return same_mailbox(basis_.digest(), promised_on(pool)); }
  [[nodiscard]] std::uint64_t promised_on(PoolIndex pool) const { return entries_[pool].promised_on; }
  // A ballot that began now would not count, but would once the replication link is down.
  [[nodiscard]] bool awaits_link_loss(PoolIndex pool) const { return available(pool) && view_.copies.own(pool).linked; }
  [[nodiscard]] bool wants_ballot(PoolIndex pool) const;
  [[nodiscard]] const std::optional<Instant>& proof_at(PoolIndex pool) const { return entries_[pool].proof_at; }
  [[nodiscard]] bool proven(Instant now, PoolIndex pool) const { return proof_at(pool) && now >= *proof_at(pool); }

 private:
  struct Entry {
    std::uint64_t promised_on = 0;
    bool restored = false;
    bool needed = false;
    std::uint64_t connections = 0;
    std::optional<Epoch> counts_above;  // for the ballot in progress; empty: it does not count
    std::optional<Instant> proof_at;
  };

  const PairState& view_;
  const LeaseBasis& basis_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
