// This node's lease, which covers all of its pools. tests/model/node_lease.pml checks the argument.
//
// Terms
//   bound    This node has promised to run pools only under its lease. The partner is then *armed*
//            (lease_agreement.h). Both last across boots.
//   covered  A pool that may be in use here. The watchdog is fed only up to `lease_grace` after the lease's end.
//   revoked  The partner has committed a claim on the node slot of the mailbox disks (node_slot.h). With Corosync,
//            which stores no claim, every lapse counts as a revocation.
//
// Invariant: after a revocation, and `lease_over` after the last renewal began, this node runs no pool until it has got
// a new permit.
//
// Rules
//   L1. A check of the arbiter that shows nothing against this node renews the lease for `lease` from the start of the
//       check.
//   L2. A bound node starts a pool only under a valid lease, and after the watchdog has a deadline.
//   L3. When the lease ends, it stops its pools, or the watchdog resets it.
//   L4. After a revocation it gives up every pool and its stored proof. Only then does it renew the lease.
//   L5. A release or a consent then counts only if the partner has seen this node's status since. The partner has
//       dropped its own proof by then.
//
// Exceptions
//   - A trusted reading that the partner's power is off also renews the lease. The partner's claims have ended with its
//     boot, and a new one would be committed later.
//   - An operator's confirmation during an outage of the arbiter waives the lease.
//   - A pool with the only current copy needs no lease, because the partner cannot serve it.
//   - With a witness, a replicated pool without a link cannot write (witness_ballots.h). At a lapse it only takes its
//     addresses down, because a stop would block.
//   - Behind the packet gate, a pool may outlast the lease, because no client can reach it (lease_basis.h).
//
// Not covered: a node that is suspended or paused together with its watchdog (see also ccm/container/node_init.h).
// SCSI-3 reservations protect against that.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/lease/lease_basis.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class NodeLease {
 public:
  NodeLease(const PairState& view, const LeaseBasis& basis, OwnershipStore& store, PartnerTracker& partner,
            Publisher& publisher)
      : view_(view), basis_(basis), store_(store), partner_(partner), publisher_(publisher) {}

  // A check of the arbiter that began at `began` has found nothing against this node.
  void on_check(Instant now, Instant began);
  void on_power_off(Instant now, Instant began);
  // The newest decision on the node slot is the partner's revocation.
  void on_partners_claim(Instant now, std::uint64_t instance);
  // Called before the pools are reconciled. Carries out L4.
  void follow_revocation(Instant now);
  // The ownership record does not say what an earlier hapaird has promised for this pool, or names a promise that this
  // release cannot keep. The watchdog keeps that hapaird's deadline until the pool has stopped.
  void assume_unknown_promise(PoolIndex pool) { entries_[pool].unknown_promise = true; }
  // Called after the pools are reconciled.
  void update_cover(Instant now);
  void add_wakeups(Wakeup& wakeup) const;

  [[nodiscard]] bool bound() const { return store_.wanted().pair.bound.has_value(); }
  [[nodiscard]] bool waived() const { return partner_.proof().get() && partner_.proof().get()->waives_lease; }
  [[nodiscard]] bool binds(PoolIndex pool) const;
  [[nodiscard]] bool revoked() const { return revoked_by_.has_value(); }
  [[nodiscard]] bool revoked_since(Instant time) const { return revoked_at_ >= time; }
  // L4 is complete for that revocation, also on disk.
  [[nodiscard]] bool has_obeyed(std::uint64_t instance) const { return obeyed_ == instance && store_.flushed(); }
  // The arbiter has renewed the lease in this run, and at least half of it is left.
  [[nodiscard]] bool fresh(Instant now) const { return checked_at_ && now < *checked_at_ + basis_.duration() / 2; }
  // When the checks count as failed. A start or a revocation gives them a new chance.
  [[nodiscard]] Instant overdue_at() const;
  // Since when the checks have worked without a gap.
  [[nodiscard]] Instant steady_since() const { return steady_since_; }
  [[nodiscard]] bool needs_power_readings(Instant now) const { return bound() && !waived() && now >= overdue_at(); }

  // When the pool must stop unless the lease is renewed.
  [[nodiscard]] Instant end_of(PoolIndex pool) const;
  // The partner may have taken the pool, so this node's possession has ended.
  [[nodiscard]] bool lost(Instant now, PoolIndex pool) const;
  // The pool goes on without its addresses.
  [[nodiscard]] bool freezes(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool allows_permit(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool allows_start(Instant now, PoolIndex pool) const;
  // L5.
  [[nodiscard]] bool awaits_acknowledgment() const { return bound() && !partner_.has_seen(began_serial_); }
  [[nodiscard]] bool covered(PoolIndex pool) const { return entries_[pool].covered; }
  [[nodiscard]] bool covers_any() const;
  // Empty unless a pool with an unknown promise may still run.
  [[nodiscard]] std::optional<Instant> inherited_deadline() const;
  // Empty if no pool is covered.
  [[nodiscard]] std::optional<Instant> watchdog_deadline() const;
  [[nodiscard]] CloseGateAt gate() const;

 private:
  struct Entry {
    bool covered = true;  // until its probe has shown otherwise
    bool unknown_promise = false;
    std::optional<Instant> linked_since;
  };

  bool renew(Instant now, Instant began);
  void begin_again(Instant now);
  void cover_again(Instant now, PoolIndex pool);
  [[nodiscard]] bool stores_claims() const { return view_.config.policy.lease_arbiter != LeaseArbiter::quorum; }
  [[nodiscard]] Instant until() const;
  [[nodiscard]] Instant renewal_due_at() const;
  [[nodiscard]] bool valid(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool possesses(PoolIndex pool) const;
  [[nodiscard]] bool has_given_up_all() const;
  [[nodiscard]] bool needs_cover(Instant now, PoolIndex pool) const;

  const PairState& view_;
  const LeaseBasis& basis_;
  OwnershipStore& store_;
  PartnerTracker& partner_;
  Publisher& publisher_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
  std::optional<Instant> until_;       // empty until this hapaird has renewed the lease
  std::optional<Instant> checked_at_;  // the start of the arbiter's newest renewal
  std::optional<Instant> gate_until_;  // the end of that renewal
  std::optional<Instant> missed_;      // when the last renewal that became overdue was due
  std::optional<std::uint64_t> revoked_by_;
  std::optional<Instant> revoked_at_;  // when it learned of the last revocation
  std::optional<std::uint64_t> obeyed_;
  Instant steady_since_;
  Instant began_at_;
  std::uint64_t began_serial_ = 1;
  bool was_waived_ = false;
  bool epochs_raised_ = false;  // since the last renewal
};

}  // namespace hapair::agent
