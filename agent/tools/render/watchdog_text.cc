#include "agent/tools/render/watchdog_text.h"

#include <fmt/core.h>

#include "ccm/base/enum_text.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::cli {
namespace {

// Describes how long ccmd will keep feeding the watchdog.
std::string feeding(const WatchdogSummary& watchdog, std::int64_t now_ns, const Style& style) {
  if (watchdog.fed_until_ns == 0) return "fed while ccmd runs";
  if (watchdog.fed_until_ns > now_ns) {
    return fmt::format("fed for another {}, unless {} extends that", duration_text(watchdog.fed_until_ns - now_ns),
                       watchdog.fed_for);
  }
  return toned(fmt::format("no longer fed: the deadline set by {} passed {} ago", watchdog.fed_for,
                           duration_text(now_ns - watchdog.fed_until_ns)),
               Tone::bad, style);
}

}  // namespace

std::string watchdog_text(const WatchdogSummary& watchdog, std::int64_t now_ns, const Style& style) {
  if (watchdog.state.empty() || watchdog.state == ccm::WatchdogState::none) return "not configured (ccm.watchdog)";
  std::string problem = toned(watchdog.problem, Tone::bad, style);
  if (watchdog.timeout_ms == 0) return problem;
  const std::uint64_t after_ms = watchdog.reset_ms != 0 ? watchdog.reset_ms : watchdog.timeout_ms;
  const std::string resets = fmt::format("{} {} {} after its last feed{}; ", watchdog.device,
                                         watchdog.container  ? "kills this container"
                                         : watchdog.untested ? "should reset this node"
                                                             : "resets this node",
                                         duration_text(static_cast<std::int64_t>(after_ms) * kNsPerMs),
                                         watchdog.untested        ? ", but is untested"
                                         : watchdog.reset_ms != 0 ? ", as tested"
                                                                  : "") +
                             feeding(watchdog, now_ns, style);
  return watchdog.problem.empty() ? resets : problem + "; " + resets;
}

std::vector<std::string_view> container_watchdog_limits() {
  constexpr std::string_view kFrozen =
      "a container that is frozen together with process 1 (cgroup freezer, podman pause, SIGSTOP, a paused virtual "
      "machine); its processes may run briefly when it resumes";
  constexpr std::string_view kServices =
      "host kernel services that resources set up: LIO targets, nfsd, DRBD, md, LVM, device mapper and loop devices";
  return {kFrozen,
          kServices,
          "a process blocked on a hung disk; it lives until the disk responds",
          "data that the kernel still writes while it unmounts a file system",
          "mounts shared with the host (:rshared) or with a process outside the container",
          "addresses in a network namespace that is held from outside (ip netns add, or the host's own)",
          "failure of the host itself; run the partner on another host"};
}

std::string container_watchdog_text(const std::string& socket, const std::string& promised_in, const Style& style) {
  constexpr std::size_t kIndent = 4;
  std::string out =
      wrapped("watchdog " + socket +
                  ": if it is not fed, process 1 (hapair-node-init) kills every process in this container. It does not "
                  "cover the following; use reserved disks (scsi:reservation) for these:",
              2, style.width) +
      "\n";
  for (const std::string_view limit : container_watchdog_limits()) {
    out += "  - " + wrapped(std::string(limit), kIndent, style.width) + "\n";
  }
  const std::string preconditions =
      promised_in.empty()
          ? "leases do not use this watchdog. If every resource of every pool ends with this container's processes, "
            "set ccm.watchdog.container_covers_pools to enable them"
          : "leases rely on this watchdog, because " + promised_in +
                " sets ccm.watchdog.container_covers_pools. hapair cannot verify that every resource ends with this "
                "container's processes; if one does not, both nodes may write to one disk";
  return out + "  " + wrapped(preconditions, 2, style.width) + "\n";
}

}  // namespace hapair::cli
