// The phase of this run of hapaird (started, offline or shutting down), and the time of the current step.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "agent/core/model/inhibition.h"
#include "ccm/base/check.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Lifecycle {
 public:
  // Why the node takes no action.
  enum class Offline : std::uint8_t { no, record_unusable, pool_dropped };

  void begin_step(Instant now) { last_step_ = now; }
  void set_wall(Instant now, WallTime wall) {
    wall_at_ = now;
    wall_ = wall;
  }
  void start(Instant now) {
    HAPAIR_CHECK(!started_at_, "an engine starts once");
    started_at_ = now;
  }
  void set_offline(Offline cause, std::string reason) {
    offline_ = cause;
    offline_reason_ = std::move(reason);
  }
  void shut_down(Instant now, bool keeps_pools) {
    shutdown_at_ = now;
    keeps_pools_ = keeps_pools;
  }

  [[nodiscard]] bool active() const { return started() && !offline(); }
  [[nodiscard]] bool started() const { return started_at_.has_value(); }
  [[nodiscard]] bool offline() const { return offline_ != Offline::no; }
  [[nodiscard]] bool pool_dropped() const { return offline_ == Offline::pool_dropped; }
  [[nodiscard]] bool shutting_down() const { return shutdown_at_.has_value(); }
  // True if this shutdown leaves the pools running, because hapaird may restart and the partner cannot take them.
  [[nodiscard]] bool keeps_pools() const { return keeps_pools_; }
  [[nodiscard]] const std::string& offline_reason() const { return offline_reason_; }
  [[nodiscard]] Instant started_at() const { return started_at_.value_or(Instant()); }
  [[nodiscard]] Instant shutdown_at() const { return shutdown_at_.value_or(Instant()); }
  [[nodiscard]] Instant last_step() const { return last_step_; }
  [[nodiscard]] WallTime wall(Instant now) const {
    return wall_ + std::chrono::duration_cast<WallTime>(now - wall_at_);
  }

 private:
  std::optional<Instant> started_at_;
  std::optional<Instant> shutdown_at_;
  bool keeps_pools_ = false;
  Offline offline_ = Offline::no;
  std::string offline_reason_;
  Instant last_step_;
  WallTime wall_{};
  Instant wall_at_;
};

}  // namespace hapair::agent
