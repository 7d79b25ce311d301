#include "agent/core/lease/witness_ballots.h"

#include <utility>

namespace hapair::agent {

void WitnessBallots::update() {
  const std::optional<PartnerView>& theirs = view_.partner.view();
  const bool promises = theirs && theirs->bound_by_witness && same_mailbox(basis_.digest(), theirs->mailbox);
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (!view_.copy_leases.applies(i)) continue;
    Entry& entry = entries_[i];
    const CopySeen& own = view_.copies.own(i);
    if (own.agreed_earlier && !std::exchange(entry.restored, true)) entry.promised_on = own.witness_earlier.promised_on;
    // An older status may have been withdrawn, with the acknowledgment of an earlier hapaird on this node.
    if (promises && view_.partner.has_seen(0))
      entry.promised_on = view_.partner.pool(i)->copy.state == CopyState::none ? 0 : theirs->mailbox;
    if (theirs && !promises && own.linked) entry.promised_on = 0;
    if (std::exchange(entry.connections, own.connections) == own.connections && !own.linked) continue;
    entry.counts_above.reset();
    entry.proof_at.reset();
  }
}

bool WitnessBallots::wants_ballot(PoolIndex pool) const {
  const Entry& entry = entries_[pool];
  return entry.needed && available(pool) && !entry.proof_at && !view_.copies.own(pool).linked;
}

void WitnessBallots::on_begun(PoolIndex pool, Epoch known) {
  const bool counts = available(pool) && !view_.copies.own(pool).linked;
  entries_[pool].counts_above = counts ? std::optional(known) : std::nullopt;
}

void WitnessBallots::on_decided(Instant now, PoolIndex pool, Epoch epoch) {
  Entry& entry = entries_[pool];
  const std::optional<Epoch> above = std::exchange(entry.counts_above, std::nullopt);
  if (above && epoch > *above && !entry.proof_at) entry.proof_at = now + kCopyLease + kCopyLease / kDrift;
}

void WitnessBallots::add_wakeups(Wakeup& wakeup) const {
  for (const Entry& entry : entries_) wakeup.if_ahead(entry.proof_at);
}

}  // namespace hapair::agent
