// Tells a daemon that hangs from one that is slow, by what the kernel shows of it.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <string>

#include "agent/types/files/ocf_result.h"

namespace hapair::files {

// A daemon that has not run for so long, although it has work, hangs.
inline constexpr std::chrono::milliseconds kHangTime(4000);

// Create it before the daemon gets a request.
class HangWatch {
 public:
  explicit HangWatch(pid_t daemon);

  // A signal or a debugger has stopped it.
  [[nodiscard]] bool is_stopped() const;
  // Call if the request is unanswered after kHangTime. False if the daemon has run since, or waits for a CPU, a disk
  // or another service. Its wait for a lock is excused while any process of this server runs or waits for a disk.
  [[nodiscard]] bool hangs() const;

 private:
  pid_t daemon_;
  std::string switches_;
};

// For a daemon that takes no requests. Waits only if it is stopped now.
bool stays_stopped(pid_t daemon);
// Ends the daemons of this name, because a stop could wait for them, and returns the monitor's failure.
OcfResult kill_hung(const std::string& name);

}  // namespace hapair::files
