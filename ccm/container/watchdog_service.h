// The socket through which one holder at a time feeds a container's watchdog (ccm/wire/container_watchdog.h). A second
// client is refused. So is a process outside the container's PID namespace, which could go on feeding while the
// container hangs. A client that sends an invalid packet is disconnected, and the timer keeps running.
#pragma once

#include <array>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/container/container_timer.h"
#include "ccm/container/voice.h"
#include "ccm/wire/container_watchdog.h"

namespace hapair::ccm {

class WatchdogService {
 public:
  // Listens at `path`, for this user only. Replaces a stale socket, but nothing else. `clock` must outlive this.
  static std::expected<WatchdogService, std::string> open(const std::string& path, bool nowayout, const Clock& clock);

  // Handles pending input. A feed that was sent in time counts even if it is read late. Returns false if more may be
  // pending.
  bool turn();
  [[nodiscard]] std::optional<Instant> ends_at() const { return timer_.ends_at(); }
  // Call after turn().
  [[nodiscard]] bool over() const { return timer_.over(clock_->now()); }
  // The descriptors to poll for reading; -1 if unused.
  [[nodiscard]] std::array<int, 2> fds() const { return {listener_.get(), holder_.get()}; }

 private:
  WatchdogService(Fd listener, bool nowayout, const Clock& clock);

  // Returns false if more packets are pending.
  bool read_holder();
  // Returns false if the holder must be disconnected.
  bool take(const ContainerWatchdogPacket& packet);
  void hold(const ContainerWatchdogPacket& wish);
  bool accept_next();
  void refuse(const Fd& socket, int error);
  void log_once(bool& told, std::string_view text);

  Fd listener_;
  Fd holder_;
  ContainerTimer timer_;
  const Clock* clock_;
  ConsoleLog console_;
  bool garbage_logged_ = false;
  bool outsider_logged_ = false;
};

}  // namespace hapair::ccm
