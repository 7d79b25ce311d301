#include "ccm/link/beat_grid.h"

#include <algorithm>
#include <utility>

namespace hapair::ccm {
namespace {

constexpr int kNearShare = 4;    // a read within 1/4 interval of a heartbeat belongs to it
constexpr int kBehindShare = 8;  // the follower beats 1/8 interval after the leader's read

}  // namespace

bool BeatGrid::take(Instant now) {
  if (now < next_) return false;
  last_but_one_ = std::exchange(last_, now);
  // The leader stays in step only if the follower has read since the last heartbeat.
  in_step_ = leads_ && in_step_ && polled_;
  polled_ = false;
  if (std::exchange(together_, false)) {
    late_ = {};
    next_ = now + pace_ + pace_ / kBehindShare;
    return true;
  }
  late_ = now - next_;
  next_ += pace_;
  if (next_ <= now) next_ = now + pace_;
  return true;
}

void BeatGrid::partner_polls(Instant now) {
  if (leads_ || now >= next_ || now - last_ < pace_ - pace_ / kNearShare) return;
  next_ = now;
  together_ = true;
}

void BeatGrid::partner_polled(Instant when) {
  const bool first = !std::exchange(polled_, true);
  const Duration near = pace_ / kNearShare;
  if (leads_) {
    const Duration since = when - (when < last_ ? last_but_one_ : last_);
    in_step_ = since >= Duration{} && since <= near;
    return;
  }
  in_step_ |= when <= last_ && last_ - when <= near;
  // Only the first read per interval moves the next heartbeat, and the clamp limits the effect of a wrong timestamp.
  if (!first) return;
  next_ = std::clamp(when + pace_ + pace_ / kBehindShare, last_ + pace_ - near, last_ + 2 * pace_);
}

}  // namespace hapair::ccm
