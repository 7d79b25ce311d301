// Schedules ccmd's heartbeats. If the nodes are in step, neither has to wake for the other, because its messages are
// waiting at the next heartbeat. The leader keeps a fixed schedule, and the follower beats just after it. Pure.
#pragma once

#include "ccm/base/time.h"

namespace hapair::ccm {

class BeatGrid {
 public:
  // The first heartbeat is due at `first`. `pace` is positive. Exactly one node `leads`.
  BeatGrid(Instant first, Duration pace, bool leads) : pace_(pace), next_(first), leads_(leads) {}

  // Returns true once for each heartbeat that is due. Missed ones are skipped.
  bool take(Instant now);
  // A read by the partner appears to be arriving. The follower beats with it if 3/4 of the interval has passed.
  void partner_polls(Instant now);
  // That read arrived at `when`, and has been answered.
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
