#include "agent/core/lease/witness_ballots.h"

#include <utility>

namespace hapair::agent {

void WitnessBallots::update() {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (!view_.copy_leases.applies(i)) continue;
    Entry& entry = entries_[i];
    const CopySeen& own = view_.copies.own(i);
    entry.marked &= own.state == CopyState::sole || entry.decided;
    if (std::exchange(entry.connections, own.connections) == own.connections && !own.linked) continue;
    entry.counts_above.reset();
    entry.decided = entry.proven = false;
  }
}

bool WitnessBallots::required(PoolIndex pool) const {
  const std::optional<DownProof>& proof = view_.partner.proof().get();
  return view_.copy_leases.applies(pool) && view_.store.wanted().pair.bound && !(proof && proof->vouches_for_copies);
}

// A copy may also become the only current one because the partner's disk fails, and the partner may not record that.
bool WitnessBallots::wants_ballot(PoolIndex pool) const {
  const Entry& entry = entries_[pool];
  const CopySeen& own = view_.copies.own(pool);
  if (own.state == CopyState::sole)
    return view_.copy_leases.applies(pool) && view_.store.wanted().pair.bound && own.in_use && !entry.marked;
  const bool helps =
      available(pool) ? !entry.proven : required(pool) && view_.partner.proof().covers_copies() && !entry.decided;
  return entry.needed && helps && !own.linked;
}

void WitnessBallots::on_begun(PoolIndex pool, Epoch known) {
  Entry& entry = entries_[pool];
  entry.counts_above = view_.copies.own(pool).linked ? std::nullopt : std::optional(known);
  entry.began_available = available(pool);
}

void WitnessBallots::on_decided(PoolIndex pool, Epoch epoch) {
  Entry& entry = entries_[pool];
  const std::optional<Epoch> above = std::exchange(entry.counts_above, std::nullopt);
  entry.marked = true;
  if (!above || epoch <= *above) return;
  entry.decided = true;
  entry.proven |= entry.began_available && available(pool);
}

}  // namespace hapair::agent
