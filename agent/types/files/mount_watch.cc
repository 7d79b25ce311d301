#include "agent/types/files/mount_watch.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>
#include "ccm/base/fd.h"

namespace hapair::files {

void watch_mounts(const std::function<void(Changes&)>& restore, Changes& changes) {
  if (!changes.ok()) return;
  const Fd table(::open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC));
  const pid_t child = table.valid() ? ::fork() : -1;
  if (child < 0) changes.fail(errno_text("cannot watch the mounts"));
  if (child != 0) return;
  ::prctl(PR_SET_NAME, kMountWatchName);
  ::setsid();
  const Fd nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing.get(), stream);
  for (pollfd changed{table.get(), POLLPRI, 0}; ::poll(&changed, 1, -1) > 0;) {
    Changes unreported;  // the next monitor meets the same problem
    restore(unreported);
  }
  ::_exit(1);
}

}  // namespace hapair::files
