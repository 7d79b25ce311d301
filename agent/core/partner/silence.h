// Measures how long the partner has been silent, and notices when this node was stalled itself.
#pragma once

#include <algorithm>
#include <optional>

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
  // `boot` is the partner's last known boot ID. A `deaf` partner measures a silence itself, and this one follows it.
  void on_verdict(const heartbeat::Assessment& assessment, const BootId& boot, bool deaf = false);
  // `due` is the wakeup that was pending before this step.
  void on_step(Instant now, std::optional<Instant> due);
  // Starts the wait again, at most once per silence. Returns whether it did. The turns to fence stay where they are.
  bool restart(Instant now);

  // The start of the current silence, or of the current verdict if the partner is not silent.
  [[nodiscard]] Instant since() const { return since_; }
  [[nodiscard]] Instant turns_since() const { return turns_since_; }
  // At any time in this silence. A carrier returns before the traffic does.
  [[nodiscard]] bool own_link_was_down() const { return own_link_was_down_; }
  // After a local stall, heartbeats and lease renewals have until then to arrive.
  [[nodiscard]] Instant recovered_at() const { return recovered_at_; }
  // As recovered_at(), but also after a late wakeup that is too short to count as a stall. Answers may be queued
  // behind it, so an overdue lease renewal is judged only then.
  [[nodiscard]] Instant caught_up_at() const { return std::max(recovered_at_, queue_drained_at_); }
  // The longest silence that the partner came back from without a reboot.
  [[nodiscard]] Duration longest() const { return longest_; }

 private:
  bool silent_ = false;
  bool restarted_ = false;
  bool own_link_was_down_ = false;
  Instant since_;
  Instant turns_since_;
  Instant last_heard_;
  BootId boot_;       // before the silence
  Duration ended_{};  // counts once the partner shows the same boot ID
  Duration longest_{};
  Instant recovered_at_;
  Instant queue_drained_at_;
};

}  // namespace hapair::agent
