// Supervises one program like a systemd service with Type=notify and Restart=always: readiness and watchdog by
// datagrams, a restart after any exit, and signals only to the main process.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::demo {

inline constexpr Duration kRestartAfter = std::chrono::milliseconds(100);    // RestartSec
inline constexpr Duration kWatchdogLimit = std::chrono::milliseconds(3000);  // WatchdogSec
// The time from SIGABRT to SIGKILL. A stopped process reacts only to the latter.
inline constexpr Duration kAbortPatience = std::chrono::milliseconds(200);

class Service {
 public:
  struct Plan {
    std::string name;
    std::vector<std::string> argv;
    bool notifies = true;   // false: ready as soon as it runs
    bool watchdog = false;  // it is killed after kWatchdogLimit without a notification
  };
  explicit Service(Plan plan) : plan_(std::move(plan)) {}

  // Starts the service and keeps it running. Returns false if this attempt failed; turn() then retries.
  bool start(Instant now);
  // Sends SIGTERM and disables restarts.
  void stop();
  void kill_now();

  // Call when `pid` has exited. Returns true if it was this service's main process.
  bool ended(Instant now, pid_t pid, int wait_status);
  // Reads the service's notifications, restarts it when due, and enforces its watchdog.
  void turn(Instant now);
  // Excludes time during which this supervisor was stopped from the service's timeouts.
  void forgive(Duration missed);

  [[nodiscard]] const std::string& name() const { return plan_.name; }
  [[nodiscard]] bool running() const { return pid_ > 0; }
  [[nodiscard]] bool ready() const { return ready_; }
  [[nodiscard]] int notify_fd() const { return notify_.get(); }

 private:
  bool open_notify_socket();
  void read_notifications(Instant now);

  Plan plan_;
  Fd notify_;
  pid_t pid_ = 0;
  bool wanted_ = false;
  bool ready_ = false;
  Instant last_word_;
  Duration watchdog_limit_ = kWatchdogLimit;
  std::optional<Instant> start_at_;
  std::optional<Instant> kill_at_;
};

// Starts `argv` with a clean signal mask. Returns its PID, or 0. `environment` is added to this process's own.
pid_t spawn(const std::vector<std::string>& argv, const std::vector<std::string>& environment, int stdout_fd);

// One line on the console: seconds since boot, then the text.
void console(const std::string& text);

}  // namespace hapair::demo
