#include "ccm/wire/watchdog_layout.h"

#include <cerrno>
#include <cstring>

#include "ccm/wire/status_page.h"

namespace hapair::ccm {
namespace {

std::string seconds_text(std::uint32_t ms) { return std::to_string(ms / 1000) + " s"; }

std::string what_to_do_where_it_cannot_be_opened(int error) {
  switch (error) {
    case ENOENT:
    case ENODEV:
    case ENXIO:
      return "; its driver is not loaded, or the machine has no watchdog (softdog is not enough). In a container, "
             "hapair-node-init provides it as process 1";
    case ETIMEDOUT:
      return "; process 1 of this container (hapair-node-init) does not answer";
    case EBUSY:
      return "; another program holds it, such as the watchdog daemon, or systemd if RuntimeWatchdogSec is set";
    case EACCES:
    case EPERM:
      return "; ccmd must run as root";
    default:
      return "";
  }
}

}  // namespace

std::string_view text_of(WatchdogState state) {
  switch (state) {
    case WatchdogState::none:
      return "none";
    case WatchdogState::absent:
      return "absent";
    case WatchdogState::armed:
      return "armed";
    case WatchdogState::unfit:
      return "unfit";
  }
  return "unknown";
}

std::string_view end_by(WatchdogKind kind) {
  switch (kind) {
    case WatchdogKind::machine:
      return "resets this node";
    case WatchdogKind::container:
      return "kills this container";
  }
  return "stops this node";
}

std::string problem_of(const WatchdogSelfLayout& watchdog) {
  const std::string device(name_in(watchdog.device));
  const std::string error = std::strerror(watchdog.error);
  switch (static_cast<WatchdogProblem>(watchdog.problem)) {
    case WatchdogProblem::none:
      return "";
    case WatchdogProblem::cannot_open:
      return device + " cannot be opened: " + error + what_to_do_where_it_cannot_be_opened(watchdog.error);
    case WatchdogProblem::no_watchdog:
      return device +
             " is not a watchdog; correct ccm.watchdog.device (ls /dev/watchdog*, or the socket of hapair-node-init)";
    case WatchdogProblem::other_timeout:
      return device + " uses a timeout of " + seconds_text(watchdog.timeout_ms) + " instead of the configured " +
             seconds_text(watchdog.wanted_ms) + "; set ccm.watchdog.timeout_ms to a value that it supports";
    case WatchdogProblem::alarm_only:
      return device + " only raises an alarm and cannot reset the node; use another device";
    case WatchdogProblem::ends_with_ccm:
      return device + " would be stopped by its driver if ccmd died; load the driver with nowayout=1";
    case WatchdogProblem::software:
      return device +
             " is a software watchdog (softdog), which fails with the kernel; use a hardware one (ls -l "
             "/dev/watchdog*; the numbers depend on driver load order)";
    case WatchdogProblem::processes_only:
      return device +
             " kills only this container's processes, not what its pools set up in the host's kernel (LIO targets, "
             "nfsd, DRBD, md, device mapper, a slow unmount), so leases do not use it; if every resource ends with "
             "those processes, set ccm.watchdog.container_covers_pools";
    case WatchdogProblem::hosts_boot_id:
      return device +
             " is a container's watchdog, but boot_id_file holds the host's boot ID, so the partner could not detect a "
             "restart and leases do not use it; set boot_id_file to /run/hapair-boot-id";
    case WatchdogProblem::unanswered:
      return device +
             ": process 1 of this container (hapair-node-init) does not acknowledge feeds and may be hung; leases are "
             "unavailable until it answers";
    case WatchdogProblem::feed_refused:
      return device + " cannot be fed: " + error + "; this node will be reset if that continues";
    case WatchdogProblem::not_kept:
      return "the deadlines for " + device +
             " cannot be saved in run_dir (see ccmd's log), so the watchdog is not used: a restarted ccmd could lose "
             "an expired deadline";
    case WatchdogProblem::time_has_passed:
      if (name_in(watchdog.fed_for) == kStarvedFor) {
        return device +
               " is no longer fed and will reset this node, because its pools did not stop after a poison order";
      }
      return device + " is not in use, because the deadline of consumer " + std::string(name_in(watchdog.fed_for)) +
             " has passed; it is used again when that consumer is back";
  }
  return device + " has a problem that this version does not recognize";
}

bool overdue(const WatchdogSelfLayout& watchdog, Instant now) {
  return watchdog.fed_until_ns != kSaysNothing && ns_of(now) >= watchdog.fed_until_ns;
}

}  // namespace hapair::ccm
