// The watchdog interface: an external timer that resets the machine, or ends the container, if it is not fed in time.
// See linux_watchdog.h and container_watchdog.h.
#pragma once

#include <cerrno>
#include <expected>
#include <optional>

#include "ccm/base/time.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::ccm {

// Returned by feed() if it has sent this feed, but the previous one is still unacknowledged.
inline constexpr int kFeedBeforeUnanswered = ETIMEDOUT;

struct WatchdogFault {
  WatchdogProblem problem = WatchdogProblem::none;
  int error = 0;  // errno

  bool operator==(const WatchdogFault&) const = default;
};

class Watchdog {
 public:
  struct Held {
    Duration timeout{};           // the effective value; a device may round or ignore the request
    Duration pretimeout{};        // zero: none, or not supported
    bool can_stop = true;         // false: nowayout
    bool outlives_holder = true;  // false: any close of the descriptor stops it
    bool resets = true;           // false: it only gives an alarm
    bool hardware = true;         // false: a software timer, which fails with the kernel
    WatchdogKind kind = WatchdogKind::machine;
  };
  // Empty while the answer is pending.
  using Answer = std::expected<std::optional<Held>, WatchdogFault>;
  // Opens and starts the watchdog, or takes over a running one. Either counts as a feed: at `decided` for a container's
  // running watchdog, and at the time of the call for a device.
  virtual Answer hold(Duration timeout, Duration pretimeout, Instant decided) = 0;
  // Polls for a pending answer.
  virtual Answer look() = 0;
  // Returns 0 or an errno. With kFeedBeforeUnanswered, the feed was still sent. The call is fast, except that the
  // kernel waits for the BMC of an IPMI watchdog.
  virtual int feed(Instant decided) = 0;
  // Closes the watchdog, and stops its timer if possible.
  virtual void stop() = 0;
  // Closes the watchdog and leaves its timer running. The kernel feeds a device once more when it is closed.
  virtual void leave_running() = 0;

 protected:
  ~Watchdog() = default;
};

}  // namespace hapair::ccm
