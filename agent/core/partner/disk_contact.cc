#include "agent/core/partner/disk_contact.h"

#include <utility>

#include "agent/core/messages/partner_messages.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

DiskContact::DiskContact(Outbox& out, const PartnerTracker& partner) : out_(out), partner_(partner) {}

void DiskContact::update(Instant now) {
  if (!partner_.unheard()) {
    unheard_since_.reset();
  } else if (!unheard_since_) {
    unheard_since_ = now;
  }
  if (const DiskContactState current = partner_.contact_state(); std::exchange(contact_state_, current) != current)
    changed_at_ = now;
  if (logged_ == contact_state_ || (pending() && now < changed_at_ + kGrace)) return;
  logged_ = contact_state_;
  if (contact_state_ == DiskContactState::both) {
    out_.log(now, partner_.decision(), msg::DiskContactMade{partner_.disk_channel()});
  } else if (contact_state_ == DiskContactState::one_way) {
    out_.log(now, partner_.decision(), msg::DiskContactOneWay{partner_.disk_channel(), partner_.one_way()});
  } else if (partner_.view() && partner_.view()->leaving) {
    out_.log(now, partner_.decision(), msg::DiskContactClosed{});
  } else if (partner_.verdict() == heartbeat::Verdict::interconnect_lost) {
    out_.log(now, partner_.decision(), msg::DiskContactLost{});
  }
}

void DiskContact::add_wakeups(Wakeup& wakeup) const {
  if (pending()) wakeup.at(changed_at_ + kGrace);
  if (unheard_since_) wakeup.if_ahead(*unheard_since_ + kGrace);
}

}  // namespace hapair::agent
