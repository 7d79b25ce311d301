// What this node's leases depend on: the watchdog, and the identity of the mailbox disks or the Corosync cluster.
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
};

}  // namespace hapair::agent
