// Schedules ccmd's heartbeats. One node (the leader) keeps a fixed schedule, and the other (the follower) sends its
// heartbeats just after the leader's. While they are in step, neither needs extra wakeups for the other's messages.
// Pure.
#pragma once

#include "ccm/base/time.h"

namespace hapair::ccm {

class BeatGrid {
 public:
  // The first heartbeat is due at `first`. `pace` is positive. Exactly one node `leads`.
  BeatGrid(Instant first, Duration pace, bool leads) : pace_(pace), next_(first), leads_(leads) {}

  // Returns true once for each heartbeat that is due. Missed ones are skipped.
  bool take(Instant now);
  // Call when the partner's read seems to arrive. The follower's heartbeat becomes due if 3/4 of the interval is over.
  void partner_polls(Instant now);
  // Call after answering the partner's read, which arrived at `when`.
  void partner_polled(Instant when);

  // True if the partner's read came just after the leader's heartbeat, or just before the follower's.
  [[nodiscard]] bool in_step() const { return in_step_; }
  [[nodiscard]] Instant next() const { return next_; }
  // How late the last heartbeat was; zero if the partner's read triggered it.
  [[nodiscard]] Duration late() const { return late_; }

 private:
  Duration pace_;
  Instant next_;
  bool leads_;
  Duration late_{};
  Instant last_;
  Instant last_but_one_;
  bool in_step_ = false;
  bool together_ = false;  // the partner's read triggers the next heartbeat
  bool polled_ = false;    // the partner has read since the last heartbeat
};

}  // namespace hapair::ccm
