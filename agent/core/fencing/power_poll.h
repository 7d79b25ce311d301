// Paces the power queries about a silent partner: one at a time, often at first and then less often.
#pragma once

#include <optional>

#include "ccm/base/time.h"

namespace hapair::agent {

class PowerPoll {
 public:
  // Called after every step. Returns true if a query starts now.
  bool update(Instant now, bool wanted, bool renews_lease = false);
  // Returns false if polling was interrupted since this query began. Its answer is then ignored.
  bool on_answer(Instant now, bool off);
  // A new claim does not wait for the pause.
  void hurry(Instant now);

  [[nodiscard]] Instant began_at() const { return began_at_; }
  [[nodiscard]] bool reads_off() const { return off_; }
  [[nodiscard]] std::optional<Instant> next_wakeup() const;

 private:
  std::optional<Instant> wanted_since_;
  Instant next_at_;
  Instant began_at_;
  bool renews_lease_ = false;
  bool in_flight_ = false;
  bool interrupted_ = false;
  bool requested_ = false;
  bool off_ = false;
};

}  // namespace hapair::agent
