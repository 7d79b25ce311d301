// The observer's part of the watchdog drill: times the partner's reset, and records the result there.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "agent/tools/drills/device_test.h"

namespace hapair::drills {

class WatchdogTest final : public DeviceTest {
 public:
  // `before` is the partner's status before the fault. The references outlive this.
  WatchdogTest(const cli::Common& common, const agent::DrillConfig& drills, const Status& before);

  // `last_feed` is the watchdog's.
  void watch(Instant last_feed, Instant until, const std::function<Instant()>& pump) override;
  bool record(const PairView& view) override;
  [[nodiscard]] std::string sentence() const override;
  void add_result(cli::Json& drill) const override;

 private:
  [[nodiscard]] bool passed() const { return recorded_ && reset_.has_value(); }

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
