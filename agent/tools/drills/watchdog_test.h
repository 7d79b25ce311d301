// The observer's part of the watchdog drill: times the partner's reset, and records the result there.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "agent/tools/drills/setting.h"

namespace hapair::drills {

class WatchdogTest {
 public:
  // `before` is the partner's status before the fault. The references outlive this.
  WatchdogTest(const cli::Common& common, const agent::DrillConfig& drills, const Status& before);

  // Waits for the reset. `last_feed` is in this node's clock. `pump` takes a moment, and returns when the partner's
  // guardian has last shown life.
  void watch(Instant last_feed, Instant until, const std::function<Instant()>& pump);
  // Call until it returns true. Records the result as soon as the partner's hapaird is back.
  bool record(const PairView& view);

  [[nodiscard]] bool passed() const { return recorded_ && reset_.has_value(); }
  [[nodiscard]] std::optional<Duration> reset() const { return reset_; }
  // The result, or why there is none.
  [[nodiscard]] std::string sentence() const;

 private:
  const cli::Common& common_;
  const agent::DrillConfig& drills_;
  std::string partner_;
  std::string boot_id_;
  control::v1::WatchdogStatus watchdog_;
  std::optional<Duration> reset_;
  Duration watched_{};
  bool disproved_ = false;  // it had all the time that a working watchdog needs
  bool recorded_ = false;
  std::string problem_ = "the watchdog was not left to expire";
};

}  // namespace hapair::drills
