// Power-offs that have been sent and may still take effect. A fence by the node that such a power-off is about to reach
// could leave both nodes off.
//
// The sender says in its status that one is on its way. Without a status, as from 0.5.0, a node assumes one after
// every split that was long enough.
#pragma once

#include <optional>

#include "agent/core/model/boot_memory.h"
#include "agent/core/model/partner_view.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"

namespace hapair::agent {

// One that may reach this node.
class IncomingPowerOff {
 public:
  void restore(Instant now, const BootMemory& memory);
  void on_split(Instant last_heard, const std::optional<Contact>& contact);
  // The partner is heard again, or is known to be off.
  void on_split_ended(Instant now, const std::optional<Contact>& contact);
  // The partner keeps no turn when it fences a node that hangs, or whose hapaird is gone. This node was in such a state
  // until `last_chance`, and has not been able to ask since.
  void on_absence(Instant last_chance, const Contact& contact);
  void distrust_status_until(Instant time) { status_counts_at_ = time; }
  // This node has fenced the partner in its own turn, when the partner's was over.
  void on_fenced() { split_since_.reset(); }
  // Called at every step while the partner responds.
  void on_status(Instant now, const BootId& boot, const PartnerView& view);

  [[nodiscard]] const std::optional<Instant>& until() const { return until_; }
  [[nodiscard]] Instant status_counts_at() const { return status_counts_at_; }

 private:
  Instant status_counts_at_;
  std::optional<Instant> split_since_;
  std::optional<Instant> until_;
  BootId sender_;  // a later boot does not know what this one has sent
};

// One that may reach the partner.
class OutgoingPowerOff {
 public:
  void on_round_begun(Instant acts_until) {
    before_round_ = until_;
    until_ = acts_until;
  }
  // No device has been told to switch in this round.
  void on_power_untouched() { until_ = before_round_; }
  void on_partner_off() { until_ = before_round_ = std::nullopt; }

  [[nodiscard]] const std::optional<Instant>& until() const { return until_; }

 private:
  std::optional<Instant> until_;
  std::optional<Instant> before_round_;
};

}  // namespace hapair::agent
