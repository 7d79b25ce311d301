// How a process from the initramfs runs on in the real system.
#pragma once

#include <expected>
#include <string>

#include "ccm/base/fd.h"

namespace hapair {

// If argv[0] begins with '@', systemd spares the process at switch-root and until the very end of shutdown
// (systemd.io/ROOT_STORAGE_DAEMONS).
void mark_as_storage_daemon(char** argv);

// A handle to process 1's root. After the switch, the initramfs's /proc cannot be reached by name.
class RealRoot {
 public:
  RealRoot();
  // Process 1 has another root than this process.
  [[nodiscard]] bool differs() const;
  // Changes this process's root to process 1's.
  [[nodiscard]] std::expected<void, std::string> follow() const;

 private:
  Fd proc_;
};

}  // namespace hapair
