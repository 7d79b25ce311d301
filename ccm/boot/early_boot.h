// The behavior of ccmd in an initramfs: it daemonizes, and logs to the kernel log.
#pragma once

#include <functional>

#include "ccm/base/fd.h"
#include "ccm/base/real_root.h"

namespace hapair::ccm {

// Forks into the background and logs to the kernel log. Only the child returns. Once the child calls started(), the
// parent runs `afterwards` and exits with 0. If the child exits first, the parent exits with its status.
class EarlyDaemon {
 public:
  static EarlyDaemon become(const std::function<void()>& afterwards);
  void started();

 private:
  Fd to_parent_;
};

}  // namespace hapair::ccm
