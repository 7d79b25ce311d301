// Knows whether a test has let the watchdog reset this machine, and how long that took. The driver's word is not
// enough: firmware may disable the reset, and Intel's timer resets only at its second expiry.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "agent/core/engine.h"
#include "agent/daemon/log_event.h"
#include "agent/proof/fencing/trust_store.h"
#include "ccm/client/client.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class WatchdogService {
 public:
  // Gets the watchdog's part of the preconditions.
  using Report = std::function<void(const LeasePreconditions&)>;
  // `store` outlives this.
  WatchdogService(TrustStore& store, Report report, LogEvent log_event);

  void on_changed(const ccm::WatchdogStanding& standing, const std::optional<Instant>& fed_until);
  // Stores the time from the last feed to the reset. Without one, forgets the earlier result.
  CommandReply record(std::optional<Duration> reset, const std::string& by);
  void describe(bool partner_can_test, control::v1::WatchdogStatus& status) const;

 private:
  [[nodiscard]] std::optional<Duration> measured_reset() const;
  [[nodiscard]] LeasePreconditions preconditions() const;

  TrustStore& store_;
  Report report_;
  LogEvent log_event_;
  ccm::WatchdogStanding standing_;
  std::optional<Instant> fed_until_;
  std::string driver_;
  ccm::Digest identity_{};  // of this machine, the driver and the timeout
};

}  // namespace hapair::agent
