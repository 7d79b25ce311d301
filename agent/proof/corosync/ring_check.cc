#include "agent/proof/corosync/ring_check.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {

void RingCheck::entered(RingId ring, std::vector<std::uint32_t> members) {
  ring_ = ring;
  members_ = std::move(members);
  if (under_way()) restart();
}

void RingCheck::disconnected() {
  members_.clear();
  message_ = 0;
  sent_ = false;
}

void RingCheck::begin() {
  if (!under_way()) restart();
}

void RingCheck::restart() {
  message_ = 1;
  sent_ = false;
  ++number_;
}

std::optional<std::uint64_t> RingCheck::to_send() const {
  if (!under_way() || sent_ || !in_ring()) return std::nullopt;
  return number_;
}

void RingCheck::sending(Instant now) {
  if (message_ == 1) began_ = now;
  sent_ = true;
  sent_at_ = now;
}

void RingCheck::refused() { sent_ = false; }

RingCheck::Came RingCheck::came(std::uint64_t number) {
  if (!under_way() || !sent_ || number != number_) return Came::nothing;
  ++number_;
  sent_ = false;
  switch (message_++) {
    case 1:
      return Came::nothing;
    case 2:
      return Came::second;
    default:
      message_ = 0;
      return Came::third;
  }
}

void RingCheck::tick(Instant now) {
  if (const auto ends = timeout_at(); ends && now >= *ends) restart();
}

std::optional<Instant> RingCheck::timeout_at() const {
  if (!under_way() || !sent_) return std::nullopt;
  return sent_at_ + wait_limit_;
}

bool RingCheck::has_member(std::uint32_t node) const { return std::ranges::count(members_, node) > 0; }

}  // namespace hapair::agent
