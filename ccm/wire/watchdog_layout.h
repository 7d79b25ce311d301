// What ccmd and its local clients share about the watchdog: each client's deadline, and the state of the device. None
// of it goes to the partner.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair::ccm {

using ClientName = std::array<char, 24>;  // zero-padded

// A deadline is a CLOCK_BOOTTIME time in nanoseconds, or one of these two values.
inline constexpr std::int64_t kSaysNothing = 0;  // keep the deadline from the client's earlier run
inline constexpr std::int64_t kFedFreely =
    std::numeric_limits<std::int64_t>::max();  // no deadline: the client serves nothing

// How long a node can run after a client's deadline.
//
// Terms
//   T  The client's deadline. ccmd does not decide to feed the watchdog after it.
//   D  The device's timeout (WDIOC_GETTIMEOUT). ccmd feeds it every D/4.
//
// Invariant: unless the client moves T, the node is reset before T + 2 D + 1 s.
//
// Proof
//   1. Normally the last feed is before T, so the reset is before T + D.
//   2. ccmd may be stopped between reading the clock and feeding, and feed late. The previous feed was at least D/4
//      earlier, so the late one is before T + 3/4 D, or the node has been reset. The reset is before T + 7/4 D.
//   3. If ccmd dies, the kernel feeds the device once as it closes the descriptor (watchdog_release() in
//      drivers/watchdog/watchdog_dev.c). That is before T + D, so the reset is before T + 2 D.
//   4. A restarted ccmd finds the expired deadline in run_dir, and does not open the device.
//   5. One second is added for devices that count in coarse ticks.
//
// Not covered
//   - Steps 2 and 3 together: ccmd feeds late, and then dies within D.
//   - A paused virtual machine or a suspended one, because its watchdog stops too.
inline constexpr int kResetBoundInTimeouts = 2;
inline constexpr Duration kWatchdogGranularity = std::chrono::seconds(1);
constexpr Duration reset_bound_of(Duration device_timeout) {
  return kResetBoundInTimeouts * device_timeout + kWatchdogGranularity;
}

// How long a node whose ccmd works is sure to run after a client's deadline, or after ccmd has stalled.
inline constexpr int kFeedsPerTimeout = 4;
constexpr Duration earliest_reset_of(Duration device_timeout) {
  return device_timeout - device_timeout / kFeedsPerTimeout;
}

// A container's watchdog (ccm/container/node_init.h) meets the same bound. Its timeout counts from the decision to
// feed, and ccmd's death does not feed it, so it expires before T + D. That leaves D + 1 s for the kernel to end the
// processes and unmount the container's file systems.
enum class WatchdogKind : std::uint8_t {
  machine = 0,    // a device that resets the machine
  container = 1,  // the container's process 1, which ends all of its processes
};

enum class WatchdogState : std::uint8_t {
  none = 0,    // none is configured
  absent = 1,  // configured but not held; see `problem`. Opening it is retried every second.
  armed = 2,   // held, and resets this node within the bound if it is not fed
  unfit = 3,   // held and fed, but not reliable; see `problem`
};
std::string_view text_of(WatchdogState state);

enum class WatchdogProblem : std::uint8_t {
  none = 0,
  cannot_open = 1,      // opening the device failed with `error`
  no_watchdog = 2,      // the path is not a watchdog device
  other_timeout = 3,    // the device uses `timeout_ms`, which is too short or too long
  alarm_only = 4,       // its driver raises an alarm instead of resetting
  ends_with_ccm = 5,    // the driver stops the watchdog if ccmd dies: no magic close, and nowayout is off
  feed_refused = 6,     // feeding the device failed with `error`
  not_kept = 7,         // the deadlines could not be stored in run_dir
  time_has_passed = 8,  // a deadline passed before the device was opened, and opening it would feed it
  software = 9,         // softdog, which cannot reset a hung kernel
  processes_only = 10,  // a container's watchdog ends only processes, and container_covers_pools is not set
  hosts_boot_id = 11,   // the container uses the host's boot ID, so the partner cannot detect its restart
  unanswered = 12,      // process 1 of the container has not acknowledged the last feed
};

// Used as the client name when ccmd stops feeding the watchdog to obey a poison order. Real client names have no
// spaces, so no client can cancel this deadline.
inline constexpr std::string_view kStarvedFor = "a poison of the partner";

struct WatchdogSelfLayout {
  std::array<char, 48> device;  // the device's path; may be truncated
  std::uint8_t state;           // WatchdogState
  std::uint8_t problem;         // WatchdogProblem
  std::uint8_t cannot_stop;     // 1 with nowayout: the watchdog keeps running when ccmd exits
  std::uint8_t kind;            // WatchdogKind, while it is held
  std::int32_t error;           // errno of the problem
  std::uint32_t wanted_ms;      // the configured timeout
  std::uint32_t timeout_ms;     // the device's timeout; 0 if it is not held
  std::uint32_t pretimeout_ms;  // the device's pretimeout; 0 if none
  std::uint32_t slowest_feed_us;
  std::uint64_t feeds;
  std::int64_t fed_at_ns;     // CLOCK_BOOTTIME of the last feed; 0 if none
  std::int64_t fed_until_ns;  // the earliest deadline; kSaysNothing if there is none
  ClientName fed_for;         // the client with that deadline
};
static_assert(sizeof(WatchdogSelfLayout) == 120);
static_assert(offsetof(WatchdogSelfLayout, error) == 52);
static_assert(offsetof(WatchdogSelfLayout, feeds) == 72);
static_assert(offsetof(WatchdogSelfLayout, fed_until_ns) == 88);

// What an expiry does, for messages: "resets this node" or "kills this container".
std::string_view end_by(WatchdogKind kind);
// A sentence with the problem and its remedy; empty if there is none.
std::string problem_of(const WatchdogSelfLayout& watchdog);
// True if a deadline has passed, so that the watchdog is no longer fed.
bool overdue(const WatchdogSelfLayout& watchdog, Instant now);

// The device that ccmd has started and not stopped. It is stored across restarts of ccmd, which must feed this device
// even if the configuration has changed. `timeout_ms` is 0 if there is none.
struct RunningWatchdog {
  std::array<char, 96> device;
  std::uint32_t timeout_ms;
  std::uint32_t pretimeout_ms;
};
static_assert(sizeof(RunningWatchdog) == 104);

// One client's deadline, stored across restarts of ccmd (ccm/watchdog/fed_until_record.h). The entry is free while
// `until_ns` is kSaysNothing.
struct FedUntilEntry {
  ClientName name;
  std::int64_t until_ns;
};
static_assert(sizeof(FedUntilEntry) == 32);

}  // namespace hapair::ccm
