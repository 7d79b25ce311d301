// Whether a ballot on the witness lets this node write to its copy alone. Any ballot for this node can count, if it
// began without a replication link and there has been no connection since.
//
// With node leases, a bound node writes alone only after such a ballot, or after the partner has outdated its copy. A
// node begins a ballot only on a decision that is harmless to it, so after a cut only one of them gets one. The ballot
// is therefore enough against a bound partner, and a witness without one shows that the partner has not written alone.
// The argument for an older partner is in agent/core/partner/copy_leases.h.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>
#include "agent/core/arbiter/lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class WitnessBallots {
 public:
  WitnessBallots(const PairState& view, const LeaseBasis& basis, const PartnerLeases& theirs)
      : view_(view), basis_(basis), theirs_(theirs) {}

  // Called at every step, before a ballot may begin.
  void update();
  void set_needed(PoolIndex pool, bool needed) { entries_[pool].needed = needed; }
  // `known` is the highest epoch that the partner may already take for harmless.
  void on_begun(PoolIndex pool, Epoch known);
  void on_decided(Instant now, PoolIndex pool, Epoch epoch);
  void add_wakeups(Wakeup& wakeup) const;

  // The partner is bound, so a ballot is enough.
  [[nodiscard]] bool available(PoolIndex pool) const { return by_node_lease(pool) || by_promise(pool); }
  [[nodiscard]] bool by_node_lease(PoolIndex pool) const {
    return view_.copy_leases.applies(pool) && theirs_.node_armed();
  }
  // This node is bound, so no other proof is enough.
  [[nodiscard]] bool required(PoolIndex pool) const;
  [[nodiscard]] std::uint64_t promised_on(PoolIndex pool) const { return entries_[pool].promised_on; }
  // A ballot that began now would not count, but would once the replication link is down.
  [[nodiscard]] bool awaits_link_loss(PoolIndex pool) const { return available(pool) && view_.copies.own(pool).linked; }
  [[nodiscard]] bool wants_ballot(PoolIndex pool) const;
  [[nodiscard]] bool decided(PoolIndex pool) const { return entries_[pool].decided; }
  [[nodiscard]] const std::optional<Instant>& proof_at(PoolIndex pool) const { return entries_[pool].proof_at; }
  [[nodiscard]] bool proven(Instant now, PoolIndex pool) const { return proof_at(pool) && now >= *proof_at(pool); }

 private:
  struct Entry {
    std::uint64_t promised_on = 0;
    bool restored = false;
    bool needed = false;
    std::uint64_t connections = 0;
    std::optional<Epoch> counts_above;  // for the ballot in progress; empty: it does not count
    bool began_available = false;
    bool decided = false;
    bool marked = false;  // the witness shows that this copy is the only current one
    std::optional<Instant> proof_at;
  };

  [[nodiscard]] bool by_promise(PoolIndex pool) const { return same_mailbox(basis_.digest(), promised_on(pool)); }

  const PairState& view_;
  const LeaseBasis& basis_;
  const PartnerLeases& theirs_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
