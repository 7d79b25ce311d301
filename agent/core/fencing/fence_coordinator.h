// The state of fencing the partner: the round in flight, its cancellation, retries and backoff. A round is one pass
// through the devices. A series is up to fencing.attempts rounds. An outage lasts until the partner is back or fenced,
// and counts at most once toward fencing.limit.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/core/model/engine_events.h"

namespace hapair::agent {

class FenceCoordinator {
 public:
  enum class Phase : std::uint8_t {
    idle,
    running,      // until the devices answer, even if the round is cancelled
    verifying,    // a device confirmed, but heartbeats continue; waits for silence or the deadline
    retrying,     // between two rounds of a series
    backing_off,  // between two series
  };
  enum class Outcome : std::uint8_t { confirmed, cancelled, retry, give_up };
  struct Claims {
    bool any = false;           // a durable claim waits for proof
    bool need_fence = false;    // at least one of those claims still needs a fence
    bool partner_down = false;  // the partner's state would justify a claim
  };
  struct Actions {
    std::optional<CancelFence> cancel;
    bool refund = false;  // nothing was switched: remove this outage from the count
  };

  // Called after every step.
  Actions set_claims(const Claims& claims);
  // Returns true if the outage must now be counted.
  bool start(Instant now, bool automatic);
  // Stops the round in flight before its next destructive step. Returns false if there is nothing to stop.
  bool cancel();
  // Forgets the round in flight. Returns false if there is none.
  bool abandon();
  void verify(const FenceReport& report, Instant until);
  void verify_until(Instant until) { deadline_ = until; }
  Outcome on_result(Instant now, FenceResult result, const EnginePolicy& policy);
  void back_off_until(Instant until);
  // Ends a retry pause or a backoff at the next tick().
  void hurry(Instant now);
  void set_devices_broken(bool broken) { devices_broken_ = broken; }
  // Returns true when a backoff ends, or when a round that interrupted the backoff ends.
  bool tick(Instant now);

  [[nodiscard]] Phase phase() const { return phase_; }
  // True while a power-off may still take effect.
  [[nodiscard]] bool in_flight() const { return phase_ == Phase::running || phase_ == Phase::verifying; }
  // A backoff holds back automatic claims, not an operator's.
  [[nodiscard]] bool may_start() const { return phase_ == Phase::idle || phase_ == Phase::backing_off; }
  // A whole series has failed in this outage.
  [[nodiscard]] bool failing() const { return backoff_ > Duration{}; }
  // No level of devices works now.
  [[nodiscard]] bool devices_broken() const { return devices_broken_; }
  [[nodiscard]] bool counted() const { return counted_; }
  [[nodiscard]] Instant began_at() const { return began_at_; }
  [[nodiscard]] int attempt() const { return failures_ + 1; }
  [[nodiscard]] const FenceReport& unverified() const { return unverified_; }
  // When the current phase ends.
  [[nodiscard]] std::optional<Instant> deadline() const;

 private:
  Phase phase_ = Phase::idle;
  Instant deadline_;
  Instant began_at_;
  int failures_ = 0;  // in this series
  Duration backoff_{};
  bool holds_claims_back_ = false;
  bool cancelled_ = false;
  bool poison_withdrawn_ = false;
  bool counted_ = false;
  bool devices_broken_ = false;
  bool may_have_acted_ = false;  // a device may have switched during this outage
  FenceReport unverified_;
};

}  // namespace hapair::agent
