#include "agent/core/partner/pending_power_off.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

void IncomingPowerOff::restore(Instant now, const BootMemory& memory) {
  if (!memory.contact) return;
  const Contact& contact = *memory.contact;
  sender_ = contact.partner_boot;
  if (memory.power_off_incoming) until_ = contact.ended_at.value_or(now) + contact.partner.acting;
  if (!memory.proof) split_since_ = contact.ended_at;
}

void IncomingPowerOff::on_split(Instant last_heard, const std::optional<Contact>& contact) {
  split_since_ = std::min(split_since_.value_or(last_heard), last_heard);
  if (contact && !(until_ > last_heard)) sender_ = contact->partner_boot;
}

void IncomingPowerOff::on_split_ended(Instant now, const std::optional<Contact>& contact) {
  const std::optional<Instant> since = std::exchange(split_since_, std::nullopt);
  if (since && contact && contact->partner.acting > Duration{} && now - *since >= contact->partner.wait)
    until_ = now + contact->partner.acting;
}

void IncomingPowerOff::on_absence(Instant last_chance, const Contact& contact) {
  if (contact.partner.acting == Duration{}) return;
  until_ = std::max(until_, std::optional(last_chance + contact.partner.acting));
  sender_ = contact.partner_boot;
}

void IncomingPowerOff::on_status(Instant now, const BootId& boot, const PartnerView& view) {
  if (view.power_off_sent == true) {
    until_ = now + view.fence_timing.acting;
    sender_ = boot;
  } else if (view.power_off_sent == false && boot == sender_ && now >= status_counts_at_) {
    until_.reset();
  }
}

}  // namespace hapair::agent
