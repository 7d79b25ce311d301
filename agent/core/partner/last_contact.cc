#include "agent/core/partner/last_contact.h"

#include <algorithm>

namespace hapair::agent {
namespace {

// A silence is noticed at most this long after the last heartbeat, unless this node has stalled.
constexpr Duration kDetection = std::chrono::milliseconds(700);

// For a contact that an earlier release has stored without its timing.
FenceTiming assumed_timing(EnginePolicy policy) {
  policy.fence_delay = {};
  policy.measured_acting.reset();
  return fence_timing(policy);
}

}  // namespace

void LastContact::restore(Instant now, const std::optional<Contact>& contact) {
  contact_ = contact;
  alone_since_ = now;
  if (contact_ && contact_->own == FenceTiming{}) {
    contact_->own = fence_timing(config_.policy);
    contact_->partner = assumed_timing(config_.policy);
  }
}

void LastContact::on_status(const BootId& boot, const PartnerView& view, bool responds) {
  if (contact_ && contact_->partner_boot == boot && !responds) return;
  contact_ = {.partner_boot = boot, .own = fence_timing(config_.policy), .partner = view.fence_timing};
}

void LastContact::on_silence(std::optional<Instant> noticed_at, std::optional<Instant> acknowledged_at) {
  if (!contact_) return;
  const bool prompt = noticed_at && (!acknowledged_at || *noticed_at - *acknowledged_at <= kDetection);
  contact_->ended_at = std::max(contact_->ended_at, prompt ? noticed_at : acknowledged_at);
}

void LastContact::on_own_link_down() {
  if (contact_) contact_->own_link_down = true;
}

void LastContact::lose(Instant now) {
  if (contact_) alone_since_ = now;
  contact_.reset();
}

}  // namespace hapair::agent
