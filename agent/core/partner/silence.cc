#include "agent/core/partner/silence.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {
namespace {

constexpr Duration kStall = std::chrono::milliseconds(200);
constexpr Duration kRecovery = std::chrono::milliseconds(300);
constexpr Duration kQueueDrain = std::chrono::milliseconds(10);

}  // namespace

void Silence::on_verdict(const heartbeat::Assessment& assessment, const BootId& boot, bool deaf) {
  const bool was_silent = std::exchange(silent_, is_silent(assessment.verdict) || deaf);
  own_link_was_down_ = assessment.own_link_down || (was_silent && silent_ && own_link_was_down_);
  if (was_silent && silent_) return;
  const Instant previous = std::exchange(since_, assessment.deaf_since.value_or(assessment.since));
  turns_since_ = since_;
  restarted_ = false;
  if (silent_) {
    boot_ = boot;
    // Evidence older than the verdict is the last heartbeat of one link.
    last_heard_ = previous;
    for (const heartbeat::Evidence& evidence : assessment.because) {
      if (evidence.when < since_) last_heard_ = std::max(last_heard_, evidence.when);
    }
    if (last_heard_ == previous) last_heard_ = since_;
    return;
  }
  if (was_silent) ended_ = std::max(ended_, since_ - last_heard_);
  if (!boot.known() || boot != boot_) ended_ = {};
  if (heartbeat::answers(assessment.verdict)) longest_ = std::max(longest_, std::exchange(ended_, {}));
}

void Silence::on_step(Instant now, std::optional<Instant> due) {
  // A stall during a recovery does not extend it, so an overloaded node still acts.
  if (due && now - *due > kStall && *due > recovered_at_) recovered_at_ = now + kRecovery;
  // I/O that was under way has lost as much time as this node.
  if (due && now > *due && *due > queue_drained_at_)
    queue_drained_at_ = now + std::clamp(now - *due, kQueueDrain, kStall);
}

bool Silence::restart(Instant now) {
  if (!silent_ || std::exchange(restarted_, true)) return false;
  since_ = now;
  return true;
}

}  // namespace hapair::agent
