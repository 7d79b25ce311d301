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
  // When the links fail, a node hears its partner on disk a few heartbeats before the partner confirms hearing it.
  static constexpr Duration kGrace = std::chrono::seconds(1);

  DiskContact(Outbox& out, const PartnerTracker& partner);

  // Called in every step, because verdicts and proofs change the contact too.
  void update(Instant now);

  [[nodiscard]] Instant changed_at() const { return changed_at_; }
  // True if this node hears the partner, and is still waiting to learn whether the partner hears it.
  [[nodiscard]] bool pending() const {
    return contact_state_ == DiskContactState::one_way && logged_ != DiskContactState::one_way;
  }
  // True once the partner has been unheard for kGrace. It is then told so, or it would keep waiting for answers.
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
