// The behavior of ccmd in an initramfs: it daemonizes, logs to the kernel log, and follows process 1 to the real root.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "ccm/base/fd.h"

namespace hapair::ccm {

// If argv[0] begins with '@', systemd spares the process at switch-root and until the very end of shutdown
// (systemd.io/ROOT_STORAGE_DAEMONS).
void mark_as_storage_daemon(char** argv);

// Forks into the background and logs to the kernel log. Only the child returns. Once the child calls started(), the
// parent runs `afterwards` and exits with 0. If the child exits first, the parent exits with its status.
class EarlyDaemon {
 public:
  static EarlyDaemon become(const std::function<void()>& afterwards);
  void started();

 private:
  Fd to_parent_;
};

// A handle to process 1's root. After the switch, the initramfs's /proc cannot be reached by name.
class RealRoot {
 public:
  RealRoot();
  // Changes this process's root to process 1's.
  [[nodiscard]] std::expected<void, std::string> follow() const;

 private:
  Fd proc_;
};

}  // namespace hapair::ccm
