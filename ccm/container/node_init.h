// Process 1 of a node that is a container, and its watchdog. It starts the container's program, reaps orphans, forwards
// signals, and exits when that program does. If the watchdog is held and not fed in time, it exits at once, and the
// kernel kills every process in the PID namespace (pid_namespaces(7)).
//
// This covers any failure of the container's processes, including a stopped, hung, starved or killed ccmd or hapaird.
// Once process 1 has been reaped, no process of the container runs.
//
// Unlike a device that resets the machine, it does not cover the following. Keep this list in step with
// agent/tools/render/watchdog_text.cc and docs/arbitration.md.
//   - A container that is frozen together with process 1: by the cgroup freezer (`podman pause`), SIGSTOP from outside,
//     or a paused VM. When it thaws, other processes may run briefly before process 1 ends it.
//   - Services that resources set up in the host's kernel: LIO targets, nfsd, DRBD, md, LVM, device mapper and loop
//     devices. They stay until they are removed.
//   - A process that is blocked on a hung disk. It lives until the call returns, and so does process 1.
//   - Dirty data. Mounts end with the last process of their namespace, and the kernel then writes their data back.
//   - Mounts that are shared with the host (:rshared) or with an outside process (nsenter without --pid).
//   - Addresses in a network namespace that is held from outside (`ip netns add`, --net=host).
//   - A failure of the host. The other node must be on another host.
//
// Because of these gaps, leases rely on this watchdog only if ccm.watchdog.container_covers_pools is set.
#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/container/watchdog_service.h"

namespace hapair::ccm {

inline constexpr int kEndedByWatchdog = 90;  // exit status of process 1

// Why this process is not a container's process 1; empty if it is.
std::optional<std::string> why_no_container();

// Writes a new random boot ID for the container, for boot_id_file.
std::expected<void, std::string> draw_boot_id(const std::string& file);

class NodeInit {
 public:
  explicit NodeInit(WatchdogService service);

  // The exit status of process 1: that of the command, 128 + the signal that ended it, or kEndedByWatchdog.
  int run(const std::vector<std::string>& command);

 private:
  bool start(const std::vector<std::string>& command);
  void wait();
  void take_signals();
  // Returns false if there may be more to reap.
  bool reap();
  [[noreturn]] void end_container() const;

  WatchdogService service_;
  ConsoleLog console_;
  Fd signals_;
  Fd timer_;
  bool more_ = false;  // the last loop iteration left work undone
  pid_t command_ = 0;
  std::optional<int> status_;
};

}  // namespace hapair::ccm
