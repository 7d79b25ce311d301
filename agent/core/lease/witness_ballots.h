// Whether a ballot on the witness lets this node write to its copy alone. Any ballot for this node can count, if it
// began without a replication link and there has been no connection since.
//
// A bound node writes alone only after such a ballot, or after the partner has outdated its copy. A
// node begins a ballot only on a decision that is harmless to it, so after a cut only one of them gets one. The ballot
// is therefore enough against a bound partner, and a witness without one shows that the partner has not written alone.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>
#include "agent/core/lease/partner_leases.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class WitnessBallots {
 public:
  WitnessBallots(const PairState& view, const PartnerLeases& theirs) : view_(view), theirs_(theirs) {}

  // Called at every step, before a ballot may begin.
  void update();
  void set_needed(PoolIndex pool, bool needed) { entries_[pool].needed = needed; }
  // `known` is the highest epoch that the partner may already take for harmless.
  void on_begun(PoolIndex pool, Epoch known);
  void on_decided(PoolIndex pool, Epoch epoch);

  // The partner is bound, so a ballot is enough.
  [[nodiscard]] bool available(PoolIndex pool) const { return view_.copy_leases.applies(pool) && theirs_.armed(); }
  // This node is bound, so no other proof is enough.
  [[nodiscard]] bool required(PoolIndex pool) const;
  [[nodiscard]] bool wants_ballot(PoolIndex pool) const;
  [[nodiscard]] bool decided(PoolIndex pool) const { return entries_[pool].decided; }
  [[nodiscard]] bool proven(PoolIndex pool) const { return entries_[pool].proven; }

 private:
  struct Entry {
    bool needed = false;
    std::uint64_t connections = 0;
    std::optional<Epoch> counts_above;  // for the ballot in progress; empty: it does not count
    bool began_available = false;
    bool decided = false;
    bool marked = false;  // the witness shows that this copy is the only current one
    bool proven = false;
  };

  const PairState& view_;
  const PartnerLeases& theirs_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
