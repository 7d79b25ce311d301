// Whether this node has met its partner since it booted, and when they last heard each other.
//
// A node without such a contact is *alone*. It never switches its partner off, because the partner may be serving, or
// may be doing the same. It can still take over by a proof that harms no healthy node.
#pragma once

#include <chrono>
#include <optional>

#include "agent/core/model/boot_memory.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/partner_view.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class LastContact {
 public:
  // How long a node that is alone waits for its partner. After a power failure, the partner may boot later.
  static constexpr Duration kPartnerWait = std::chrono::seconds(30);

  explicit LastContact(const EngineConfig& config) : config_(config) {}

  void restore(Instant now, const std::optional<Contact>& contact);
  // Takes the partner's status. While the partner `responds`, it also reads this node's timing.
  void on_status(const BootId& boot, const PartnerView& view, bool responds);
  // A silence has begun. `noticed_at` is empty if this hapaird was not watching then.
  void on_silence(std::optional<Instant> noticed_at, std::optional<Instant> acknowledged_at);
  void on_own_link_down();
  // The partner has overruled this node, so it may be the healthy one.
  void lose(Instant now);

  [[nodiscard]] const std::optional<Contact>& get() const { return contact_; }
  [[nodiscard]] bool alone() const { return !contact_; }
  [[nodiscard]] Instant wait_ends() const { return alone_since_ + kPartnerWait; }

 private:
  const EngineConfig& config_;
  std::optional<Contact> contact_;
  Instant alone_since_;
};

}  // namespace hapair::agent
