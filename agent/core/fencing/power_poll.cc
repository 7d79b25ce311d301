#include "agent/core/fencing/power_poll.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {
namespace {

constexpr Duration kShortestPause = std::chrono::milliseconds(20);
constexpr Duration kLongestPause = std::chrono::seconds(2);
constexpr Duration kRenewalPause = std::chrono::milliseconds(500);

}  // namespace

bool PowerPoll::update(Instant now, bool wanted, bool renews_lease) {
  renews_lease_ = renews_lease;
  if (!wanted) {
    wanted_since_.reset();
    interrupted_ = true;
    off_ = false;
    return false;
  }
  if (!wanted_since_) wanted_since_ = next_at_ = now;
  if (in_flight_ || now < next_at_) return false;
  in_flight_ = true;
  interrupted_ = requested_ = false;
  began_at_ = now;
  return true;
}

bool PowerPoll::on_answer(Instant now, bool off) {
  if (!std::exchange(in_flight_, false) || interrupted_) return false;
  off_ = off;
  if (!requested_)
    next_at_ = now + std::clamp((now - *wanted_since_) / 4, kShortestPause,
                                renews_lease_ && off ? kRenewalPause : kLongestPause);
  return true;
}

void PowerPoll::hurry(Instant now) {
  requested_ = true;
  next_at_ = now;
}

std::optional<Instant> PowerPoll::next_wakeup() const {
  return wanted_since_ && !in_flight_ ? std::optional(next_at_) : std::nullopt;
}

}  // namespace hapair::agent
