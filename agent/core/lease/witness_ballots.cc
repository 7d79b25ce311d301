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
    if ((theirs && !promises && own.linked) || view_.store.wanted().pair.same_rules) entry.promised_on = 0;
    entry.marked &= own.state == CopyState::sole || entry.decided;
    if (std::exchange(entry.connections, own.connections) == own.connections && !own.linked) continue;
    entry.counts_above.reset();
    entry.proof_at.reset();
    entry.decided = false;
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
      available(pool) ? !entry.proof_at : required(pool) && view_.partner.proof().covers_copies() && !entry.decided;
  return entry.needed && helps && !own.linked;
}

void WitnessBallots::on_begun(PoolIndex pool, Epoch known) {
  Entry& entry = entries_[pool];
  entry.counts_above = view_.copies.own(pool).linked ? std::nullopt : std::optional(known);
  entry.began_available = available(pool);
}

void WitnessBallots::on_decided(Instant now, PoolIndex pool, Epoch epoch) {
  Entry& entry = entries_[pool];
  const std::optional<Epoch> above = std::exchange(entry.counts_above, std::nullopt);
  entry.marked = true;
  if (!above || epoch <= *above) return;
  entry.decided = view_.store.wanted().pair.same_rules;
  if (entry.proof_at || !entry.began_available) return;
  if (by_node_lease(pool)) entry.proof_at = now;
  if (!entry.decided) entry.proof_at = now + kCopyLease + kCopyLease / kDrift;
}

void WitnessBallots::add_wakeups(Wakeup& wakeup) const {
  for (const Entry& entry : entries_) wakeup.if_ahead(entry.proof_at);
}

}  // namespace hapair::agent
