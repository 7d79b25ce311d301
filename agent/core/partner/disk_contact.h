// Follows the contact through the mailbox disks while every link is cut, and logs its changes. The partner's status
// arrives in order there too (partner_blocks.h), so planned moves still work. The cut itself starts no move.
#pragma once

#include <chrono>
#include <optional>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/partner/partner_tracker.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class DiskContact {
 public:
  // When a cut begins, each node hears the other a few heartbeats before it learns that it is heard.
  static constexpr Duration kGrace = std::chrono::seconds(1);

  DiskContact(Outbox& out, const PartnerTracker& partner);

  // Called in every step, because verdicts and proofs change the contact too.
  void update(Instant now);

  [[nodiscard]] Instant changed_at() const { return changed_at_; }
  // The partner is heard, and may be about to say that it hears this node.
  [[nodiscard]] bool pending() const {
    return contact_state_ == DiskContactState::one_way && logged_ != DiskContactState::one_way;
  }
  // The partner has been unheard for so long that it must be told, or it would wait for an answer.
  [[nodiscard]] bool lost(Instant now) const { return unheard_since_ && now >= *unheard_since_ + kGrace; }
  void add_wakeups(Wakeup& wakeup) const;

 private:
  Outbox& out_;
  const PartnerTracker& partner_;
  DiskContactState contact_state_ = DiskContactState::none;
  DiskContactState logged_ = DiskContactState::none;
  Instant changed_at_;
  std::optional<Instant> unheard_since_;
};

}  // namespace hapair::agent
