// How long a power-off that the partner has sent in a split may still take effect. A fence in that time could leave
// both nodes off.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/core/model/boot_memory.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PendingPowerOff {
 public:
  // The earlier hapaird has stored only that a power-off was pending, so the whole time begins again.
  void restore(Instant now, const BootMemory& memory) {
    if (!memory.contact) return;
    if (memory.power_off_pending) until_ = now + memory.contact->partner.acting;
    if (!memory.proof) split_since_ = memory.contact->ended_at;
  }
  void on_split(Instant last_heard) { split_since_ = std::min(split_since_.value_or(last_heard), last_heard); }
  // The partner is heard again, or is known to be off.
  void on_split_ended(Instant now, const std::optional<Contact>& contact) {
    const std::optional<Instant> since = std::exchange(split_since_, std::nullopt);
    if (since && contact && contact->partner.acting > Duration{} && now - *since >= contact->partner.wait)
      until_ = now + contact->partner.acting;
  }
  // This node has fenced the partner in its own turn, when the partner's was over.
  void on_fenced() { split_since_.reset(); }

  [[nodiscard]] const std::optional<Instant>& until() const { return until_; }

 private:
  std::optional<Instant> split_since_;
  std::optional<Instant> until_;
};

}  // namespace hapair::agent
