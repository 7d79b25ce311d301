#include "agent/core/partner/copies.h"

#include <utility>
#include "agent/core/arbiter/lease.h"
#include "agent/core/messages/copy_messages.h"

namespace hapair::agent {
namespace {

bool lags(CopyState state, bool linked) {
  return state == CopyState::stale || state == CopyState::absent || (state == CopyState::unknown && !linked);
}

}  // namespace

Copies::Copies(const EngineConfig& config, Outbox& out, OwnershipStore& store, const PartnerTracker& partner,
               const CopyLeases& leases)
    : config_(config), out_(out), store_(store), partner_(partner), leases_(leases), entries_(config.pools.size()) {
  for (PoolIndex i = 0; i < entries_.size(); ++i)
    entries_[i].own = {.pool = i, .state = replicated(i) ? CopyState::unknown : CopyState::none};
}

void Copies::on_seen(Instant now, const CopySeen& seen) {
  const CopySeen before = std::exchange(entries_[seen.pool].own, seen);
  Entry& entry = entries_[seen.pool];
  if (seen.agreed_earlier && entry.agreement == Agreement::not_heard) {
    // Without the witness that an earlier hapaird had, this one cannot tell whether the partner writes alone.
    const bool lost_witness = seen.witness_earlier != WitnessRecord{} && !leases_.applies(seen.pool);
    entry.agreement = lost_witness ? Agreement::doubted : Agreement::confirmed;
    entry.stored = true;
    entry.stored_witness = seen.witness_earlier;
    entry.witness = seen.witness_earlier.witness;
  }
  entry.ahead = !seen.linked && (entry.ahead || (seen.state == CopyState::sole && seen.in_use));
  const bool failed = is_current(before.state) && seen.state == CopyState::absent && !leaving_;
  if (failed || seen.state == CopyState::stale) note_in_sync(seen.pool, std::nullopt);
  if (!is_current(seen.state)) entry.agreement = Agreement::doubted;
  if (before.state != seen.state || before.linked != seen.linked)
    out_.log(now, seen.pool, 0, msg::CopyChanged{seen.state, seen.linked});
}

void Copies::follow_partner() {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    const CopyState theirs = partners(i).state;
    Entry& entry = entries_[i];
    if (theirs != CopyState::none && is_current(entry.own.state))
      entry.agreement = theirs == CopyState::sole ? Agreement::doubted : Agreement::confirmed;
  }
}

// Another witness would not show a ballot that the partner has won on the earlier one.
void Copies::follow_witness(std::uint64_t digest) {
  witness_ = digest;
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    if (leases_.applies(i) && digest != 0) {
      if (other_mailbox(entry.witness, digest)) {
        entry.agreement = Agreement::doubted;
        entry.witness = 0;
      }
      entry.witness |= digest;
    }
    const PublishedCopy theirs = partners(i);
    // A disk that is absent cannot be marked as outdated, and may return.
    const bool given_up = theirs.request == CopyRequest::outdate && entry.own.state == CopyState::absent;
    if (!leases_.applies(i) || !store_.wanted().pair.armed || theirs.state == CopyState::sole || given_up) {
      note_in_sync(i, std::nullopt);
    } else if (theirs.linked && theirs.state == CopyState::current && entry.own.linked &&
               entry.own.state == CopyState::current) {
      note_in_sync(i, leases_.harmless(i));
    }
  }
}

void Copies::note_in_sync(PoolIndex pool, std::optional<Epoch> at) {
  if (store_.wanted(pool).in_sync_at != at) store_.edit(pool).in_sync_at = at;
}

// After a boot, DRBD does not know whether a copy is current. A bound partner cannot have written alone without a
// ballot, unless it had this copy marked as outdated. A partner that answers will settle it through the link.
bool Copies::current_by_witness(PoolIndex pool) const {
  const std::optional<LeaseTerms>& armed = store_.wanted().pair.armed;
  return store_.wanted(pool).in_sync_at && armed && same_mailbox(armed->arbiter, witness_) && !own(pool).linked &&
         leases_.read_clean(pool) && (!partner_.responds() || store_.wanted(pool).held);
}

void Copies::store_agreement(PoolIndex pool) {
  Entry& entry = entries_[pool];
  const bool agreed = entry.agreement == Agreement::confirmed;
  const WitnessRecord kept = agreed ? WitnessRecord{leases_.harmless(pool), entry.witness} : WitnessRecord{};
  if (entry.stored != agreed || entry.stored_witness != kept) out_.send(StoreAgreement{pool, agreed, kept});
  entry.stored = agreed;
  entry.stored_witness = kept;
}

PublishedCopy Copies::partners(PoolIndex pool) const {
  return partner_.responds() && partner_.view() ? partner_.pool(pool)->copy : PublishedCopy{};
}

bool Copies::vouches(PoolIndex pool) const {
  const CopyState state = own(pool).state;
  return own(pool).partner_complete && (state == CopyState::absent || state == CopyState::stale) && !leaving_ &&
         partner_.view() && partner_.view()->reads_vouching;
}

bool Copies::doubted(PoolIndex pool) const {
  return own(pool).state == CopyState::current && !own(pool).linked && !leases_.allows_start(pool);
}

bool Copies::partner_doubted(PoolIndex pool) const {
  const PublishedCopy theirs = partners(pool);
  return theirs.state == CopyState::current && (theirs.doubted || entries_[pool].ahead);
}

// If both copies are `sole`, they have diverged, and an operator must choose.
bool Copies::eligible(PoolIndex pool) const {
  if (!replicated(pool)) return true;
  if (own(pool).state == CopyState::sole) return partners(pool).state != CopyState::sole;
  if (own(pool).state == CopyState::unknown)
    return current_by_witness(pool) || (partners(pool).vouches && !own(pool).linked);
  const Agreement agreement = entries_[pool].agreement;
  return own(pool).state == CopyState::current && (own(pool).in_use || leases_.allows_start(pool)) &&
         (agreement == Agreement::confirmed || (agreement == Agreement::not_heard && store_.wanted(pool).held));
}

// Held writes would block the stop, and end with the partner's copy outdated.
bool Copies::partner_eligible(PoolIndex pool) const {
  if (!replicated(pool)) return true;
  if (partners(pool).state == CopyState::unknown) return vouches(pool) && !partners(pool).linked;
  return is_current(partners(pool).state) && own(pool).state != CopyState::sole && !held(pool);
}

bool Copies::may_be_only_on_partner(PoolIndex pool) const {
  return !eligible(pool) && (!partner_.view() || is_current(partner_.pool(pool)->copy.state));
}

bool Copies::only_here(PoolIndex pool) const {
  return replicated(pool) && eligible(pool) && lags(partners(pool).state, own(pool).linked);
}

bool Copies::only_on_partner(PoolIndex pool) const {
  return replicated(pool) && partner_eligible(pool) && lags(own(pool).state, partners(pool).linked);
}

}  // namespace hapair::agent
