// Non-blocking log output for process 1. It writes only to a pipe, socket or terminal, and only what fits at once. It
// never writes to a file: a process that is blocked on a hung disk could not end the container.
#pragma once

#include <string_view>

#include "ccm/base/fd.h"

namespace hapair::ccm {

class ConsoleLog {
 public:
  // Examines the type of `fd` now. The descriptor stays open.
  static ConsoleLog of(int fd);
  void say(int severity, std::string_view text) const;

 private:
  Fd own_;           // a separate, non-blocking open of a pipe or terminal
  int socket_ = -1;  // written with MSG_DONTWAIT
};

}  // namespace hapair::ccm
