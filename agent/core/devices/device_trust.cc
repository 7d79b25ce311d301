#include "agent/core/devices/device_trust.h"

namespace hapair::agent {

Presence presence_of(const heartbeat::Assessment& seen, const std::optional<heartbeat::Sighting>& sighting) {
  using heartbeat::Verdict;
  // Boot IDs are read over the rails, so without a rail the last one may be stale.
  const bool rails_lost = seen.verdict == Verdict::interconnect_lost;
  return {.alive = heartbeat::answers(seen.verdict) || seen.verdict == Verdict::agent_hung || rails_lost,
          .since = seen.since,
          .boot = sighting && !rails_lost ? sighting->boot_id : BootId()};
}

void DeviceTrust::begin_query(Instant now, const Presence& partner) { query_ = {now, partner}; }

void DeviceTrust::on_reading(Instant now, PowerState state, const Presence& partner) {
  if (state == PowerState::on && query_.partner.alive && partner.alive) {
    trust_ = Trust::trusted;
    read_off_.reset();
    switched_off_ = off_beside_others_ = false;
  } else if (state == PowerState::off && (!read_off_ || (query_.partner.alive && !read_off_->partner.alive))) {
    read_off_ = query_;
    review_at_ = now + settle_;
  }
}

void DeviceTrust::review(Instant now, const Presence& partner, bool has_other_supply) {
  if (!partner.alive) return;
  switched_off_ = false;
  if (!read_off_ || now < review_at_) return;
  const bool same_boot = partner.boot.known() && partner.boot == read_off_->partner.boot;
  if (same_boot || partner.since <= read_off_->began) {
    off_beside_others_ = has_other_supply && trust_ == Trust::trusted;
    if (!off_beside_others_) trust_ = Trust::untrusted;
  }
  read_off_.reset();
}

std::optional<Instant> DeviceTrust::review_at() const { return read_off_ ? std::optional(review_at_) : std::nullopt; }

}  // namespace hapair::agent
