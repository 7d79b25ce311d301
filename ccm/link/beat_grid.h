// When the CCM beats. Two nodes that beat in step need not be woken by each other: what one sends is there when the
// other beats. One of them leads and keeps its own grid; the other follows, a little after it. Pure.
#pragma once

#include "ccm/base/time.h"

namespace hapair::ccm {

class BeatGrid {
 public:
  // The first beat is due at `first`; `pace` is above zero. Of two nodes one `leads`.
  BeatGrid(Instant first, Duration pace, bool leads) : pace_(pace), next_(first), leads_(leads) {}

  // True once for each beat: it is due at `now`. Beats that were missed while this process did not run are not made up
  // for.
  bool take(Instant now);
  // The partner reads this node's page at `now`, as well as can be told before it is answered: who follows beats with
  // it, where the last beat is three quarters of a pace ago.
  void partner_looks(Instant now);
  // That was answered; it had come at `when`.
  void partner_looked(Instant when);

  // The partner looked when it was to: right after a beat of this node that leads, right before one of a node that
  // follows.
  [[nodiscard]] bool in_step() const { return in_step_; }
  [[nodiscard]] Instant next() const { return next_; }
  // How far behind its time the last beat came; zero for one that came with the partner's look.
  [[nodiscard]] Duration late() const { return late_; }

 private:
  Duration pace_;
  Instant next_;
  bool leads_;
  Duration late_{};
  Instant last_;
  Instant last_but_one_;
  bool in_step_ = false;
  bool together_ = false;  // the next beat comes with the partner's look
  bool looked_ = false;    // the partner, since the last beat
};

}  // namespace hapair::ccm
