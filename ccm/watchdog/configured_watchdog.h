// Chooses the implementation when the watchdog is opened: linux_watchdog.h for a character device, container_watchdog.h
// for a socket.
#pragma once

#include <optional>
#include <string>

#include "ccm/watchdog/container_watchdog.h"
#include "ccm/watchdog/linux_watchdog.h"
#include "ccm/watchdog/watchdog.h"

namespace hapair::ccm {

class ConfiguredWatchdog final : public Watchdog {
 public:
  explicit ConfiguredWatchdog(const std::string& path);
  ConfiguredWatchdog(const ConfiguredWatchdog&) = delete;
  ConfiguredWatchdog& operator=(const ConfiguredWatchdog&) = delete;

  Answer hold(Duration timeout, Duration pretimeout, Instant decided) override;
  Answer look() override { return held_->look(); }
  int feed(Instant decided) override { return held_->feed(decided); }
  void stop() override { held_->stop(); }
  void leave_running() override { held_->leave_running(); }

 private:
  std::string path_;
  LinuxWatchdog linux_;
  ContainerWatchdog container_;
  Watchdog* held_ = &linux_;
};

// Empty if the path is neither a character device nor a socket.
std::optional<WatchdogKind> watchdog_kind_at(const std::string& path);

}  // namespace hapair::ccm
