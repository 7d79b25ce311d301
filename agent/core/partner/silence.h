// Measures how long the partner has been silent, and notices when this node was stalled itself.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "ccm/base/ids.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

// No heartbeat of the kernel that served the partner's pools arrives on any link.
constexpr bool is_silent(heartbeat::Verdict verdict) {
  using heartbeat::Verdict;
  return verdict == Verdict::unreachable || verdict == Verdict::hung || verdict == Verdict::panicked;
}

class Silence {
 public:
  // `boot` is the partner's last known boot ID. `deaf`: the partner hears no heartbeats, which counts as a silence.
  void on_verdict(const heartbeat::Assessment& assessment, const BootId& boot, bool deaf = false);
  // `due` is the wakeup that was pending before this step.
  void on_step(Instant now, std::optional<Instant> due);
  // Restarts the silence timeout, at most once per silence, and returns whether it did. Turns do not shift.
  bool restart(Instant now);

  [[nodiscard]] bool lasts() const { return silent_; }
  // The start of the current silence, or of the current verdict if the partner is not silent.
  [[nodiscard]] Instant since() const { return since_; }
  [[nodiscard]] Instant turns_since() const { return turns_since_; }
  // True if a local link was down at any time in this silence. A link's carrier returns before its traffic does.
  [[nodiscard]] bool own_link_was_down() const { return own_link_was_down_; }
  // After a local stall, heartbeats and lease renewals have until this time to arrive.
  [[nodiscard]] Instant recovered_at() const { return recovered_at_; }
  // Like recovered_at(), but also covers a late wakeup too short to count as a stall. Answers may still be queued, so a
  // lease renewal is not treated as overdue before this time.
  [[nodiscard]] Instant caught_up_at() const { return std::max(recovered_at_, queue_drained_at_); }
  // The longest silence that the partner came back from without a reboot.
  [[nodiscard]] Duration longest() const { return longest_; }
  [[nodiscard]] Instant last_heard() const { return last_heard_; }

 private:
  bool silent_ = false;
  bool restarted_ = false;
  bool own_link_was_down_ = false;
  Instant since_;
  Instant turns_since_;
  Instant last_heard_;
  BootId boot_;       // the partner's boot ID before the silence
  Duration ended_{};  // the last silence's length; counts only if the boot ID is unchanged
  Duration longest_{};
  Instant recovered_at_;
  Instant queue_drained_at_;
};

}  // namespace hapair::agent
