// The partner's lease. Once this node has stored that the partner keeps one, it is *armed*: it may take over when that
// lease has expired (lease_agreement.h).
#pragma once

#include <optional>
#include <string>

#include "agent/core/arbiter/lease.h"
#include "agent/core/lease/lease_basis.h"
#include "agent/core/model/model.h"
#include "agent/core/ownership/ownership_store.h"
#include "agent/core/partner/partner_tracker.h"

namespace hapair::agent {

// The partner's lease has expired.
struct LeaseExpiry {
  Instant began;  // what the partner has said since then may have ended the proof
  std::string text;
};

class PartnerLeases {
 public:
  PartnerLeases(const OwnershipStore& store, const PartnerTracker& partner, const LeaseBasis& basis)
      : store_(store), partner_(partner), basis_(basis) {}

  // By the partner's last status, both nodes use the same mailbox disks or Corosync cluster.
  [[nodiscard]] bool same_arbiter() const {
    return partner_.view() && same_mailbox(basis_.digest(), partner_.view()->mailbox);
  }
  [[nodiscard]] bool can_agree() const {
    return partner_.healthy() && same_arbiter() && basis_.sharing() == MailboxSeen::Sharing::shown;
  }
  // The lease's expiry would allow a takeover, even of a partner that died before this hapaird started.
  [[nodiscard]] bool armed() const {
    const std::optional<LeaseTerms>& stored = store_.durable().pair.armed;
    const std::optional<LeaseTerms>& wanted = store_.wanted().pair.armed;
    return stored && wanted && wanted->within(*stored) && same_mailbox(basis_.digest(), stored->arbiter);
  }
  [[nodiscard]] LeaseTerms terms() const { return store_.durable().pair.armed.value_or(LeaseTerms{}); }

 private:
  const OwnershipStore& store_;
  const PartnerTracker& partner_;
  const LeaseBasis& basis_;
};

}  // namespace hapair::agent
