// Resets the machine at once, without a sync or unmount (Documentation/admin-guide/sysrq.rst, "b"). That would hit the
// whole host, so it is refused outside the initial PID namespace.
#pragma once

#include <string>
#include <utility>

namespace hapair::ccm {

class SysrqTrigger {
 public:
  // `file` is /proc/sysrq-trigger, which only ccmd's main() names. `pid_namespace` is /proc/self/ns/pid.
  SysrqTrigger(std::string file, std::string pid_namespace)
      : file_(std::move(file)), pid_namespace_(std::move(pid_namespace)) {}

  // Returns an errno on failure; EPERM in a container.
  [[nodiscard]] int reset() const;

 private:
  std::string file_;
  std::string pid_namespace_;
};

}  // namespace hapair::ccm
