// What this node's leases depend on: the watchdog, and the identity of the mailbox disks or the Corosync cluster.
//
// If all pools are replicated and have a witness, the packet gate takes the watchdog's place. tests/model/gate.pml
// checks this argument.
//
// Invariant: once the partner has written to its copy alone, no client gets an answer from this node's copy.
//
// Proof
//   1. Writes. The partner promotes only without a link, after it has won the pool's ballot. DRBD holds this node's
//      writes from the loss of the link, and only the same ballot could release them (witness_ballots.h).
//   2. Reads, locks and ARP. The kernel drops a service address's packets from the end of the lease, by its own clock.
//      Only a read of the witness moves that time, and the partner waits for it (node_slot.h).
//   3. The gate is open only where the partner cannot start the pool: without a promise, with the only current copy,
//      or by an operator's word. It has its time again before the status says that this has ended.
//   4. After a revocation, the node renews only when it has given up its pools (L4 in node_lease.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/ownership/ownership_store.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class LeaseBasis {
 public:
  LeaseBasis(const EngineConfig& config, Outbox& out, const OwnershipStore& store, bool enabled);

  // Returns true if the watchdog has just become limited by a deadline, which leases require.
  bool update(Instant now, const LeasePreconditions& preconditions);
  // Has the watchdog fed only until this deadline; empty means no limit.
  void feed_until(std::optional<Instant> until);
  // Sets a final deadline for the watchdog, whatever the leases allow. It cannot be cancelled.
  void reset_at(std::optional<Instant> at) { reset_at_ = at; }
  void on_gate(bool covers) { gate_covers_ = covers; }
  // Empty while the partner has not been heard.
  void set_partner_knows_gate(std::optional<bool> knows) { partner_knows_gate_ = knows; }
  void close_gate(const CloseGateAt& command);
  void set_sharing(MailboxSeen::Sharing sharing) { sharing_ = sharing; }

  // Leases on disks that are not shared would let both nodes serve a pool.
  [[nodiscard]] MailboxSeen::Sharing sharing() const {
    const bool on_disks = config_.policy.lease_arbiter == LeaseArbiter::mailbox && config_.policy.has_mailbox;
    return on_disks ? sharing_ : MailboxSeen::Sharing::shown;
  }
  // True if the configured arbiter grants leases.
  [[nodiscard]] bool enabled() const { return enabled_; }
  // The lease, and how long the watchdog is fed after its end. Longer times in the configuration apply only after the
  // partner has cancelled this node's earlier promise.
  [[nodiscard]] Duration duration() const;
  [[nodiscard]] Duration grace() const;
  // What the configuration would promise.
  [[nodiscard]] LeaseTerms terms() const;
  // What duration() and grace() amount to.
  [[nodiscard]] LeaseTerms applied_terms() const;
  // The longest time from a committed claim until this node has stopped the pool or was reset; zero without leases.
  [[nodiscard]] std::chrono::milliseconds lease_over() const;
  // Identifies the arbiter; zero while it is unknown.
  [[nodiscard]] std::uint64_t digest() const { return enabled_ ? preconditions_.mailbox : 0; }
  // Why Corosync's quorum is unusable for leases; otherwise empty.
  [[nodiscard]] const std::string& problem() const { return preconditions_.problem; }
  [[nodiscard]] bool gated() const;
  // Something ends this node's service when its lease does, even if hapaird hangs.
  [[nodiscard]] bool has_guard() const { return gated() || has_watchdog(); }
  // It also has its deadline. The gate gets one in each step that needs it.
  [[nodiscard]] bool guard_ready() const { return gated() || (deadline() && guarded_since_); }
  [[nodiscard]] bool has_watchdog() const { return preconditions_.watchdog; }
  // Only such a watchdog backs a new promise. An untested one is still used to keep an old promise until it is
  // cancelled.
  [[nodiscard]] bool has_tested_watchdog() const { return preconditions_.watchdog && preconditions_.tested; }
  // Since when the watchdog has been fed only up to a deadline.
  [[nodiscard]] std::optional<Instant> guarded_since() const { return guarded_since_; }
  [[nodiscard]] std::optional<Instant> deadline() const { return requested_ ? requested_->until : std::nullopt; }
  // The deadline that an earlier hapaird set.
  [[nodiscard]] std::optional<Instant> inherited_deadline() const { return inherited_; }

 private:
  [[nodiscard]] Duration configured_duration() const;
  [[nodiscard]] Duration configured_feeding() const;
  [[nodiscard]] Duration promised_feeding() const { return gated() ? configured_duration() : configured_feeding(); }
  [[nodiscard]] std::chrono::milliseconds excess() const;

  const EngineConfig& config_;
  Outbox& out_;
  const OwnershipStore& store_;
  bool enabled_;
  LeasePreconditions preconditions_;
  MailboxSeen::Sharing sharing_ = MailboxSeen::Sharing::unknown;
  std::optional<Instant> guarded_since_;
  std::optional<FeedUntil> requested_;
  std::optional<Instant> inherited_;
  std::optional<Instant> reset_at_;
  bool gate_covers_ = false;
  std::optional<bool> partner_knows_gate_;
  std::optional<CloseGateAt> gate_;  // as last sent
};

}  // namespace hapair::agent
