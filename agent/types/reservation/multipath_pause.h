// Suspends a multipath device, so that it queues all I/O. A marker in run_dir tells later processes that hapair did so.
#pragma once

#include <sys/types.h>

#include <expected>
#include <string>

namespace hapair::agent {

class MultipathPause {
 public:
  MultipathPause(dev_t device, const std::string& run_dir);

  // Fails if something else has suspended the device.
  [[nodiscard]] std::expected<void, std::string> begin() const;
  [[nodiscard]] std::expected<void, std::string> end() const;
  [[nodiscard]] bool active() const;

 private:
  dev_t device_;
  std::string marker_;
};

}  // namespace hapair::agent
