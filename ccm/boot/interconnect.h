// Configures the rails that have early_boot in the initramfs: the interface, its address and any soft RDMA device.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/config/pair_config.h"

namespace hapair::ccm {

// The kernel's name for the `interface` of early_boot, or empty if it has not appeared. `sysfs` is /sys/class/net.
std::optional<std::string> find_interface(const std::string& sysfs, const std::string& interface);

// True if udev has yet to decide the interface's name. udev cannot rename an interface that is up. `root` is empty,
// except in tests.
bool udev_may_rename(const std::string& root, const std::string& interface, int index);

class Interconnect {
 public:
  explicit Interconnect(std::span<const RailConfig> rails);

  // Configures the interfaces that exist. Failures are logged and not retried.
  void bring_up();
  // The problems so far, including each missing interface.
  [[nodiscard]] std::vector<std::string> problems() const;
  // Waits up to two minutes for missing interfaces, while `in_initramfs` is true. The booted system sets up the rest.
  void wait_for_rest(const std::function<bool()>& in_initramfs);

 private:
  [[nodiscard]] std::string waiting_names() const;

  std::vector<const RailConfig*> waiting_;  // points into the caller's rails
  std::vector<std::string> failures_;
  Instant created_ = SystemClock().now();
};

}  // namespace hapair::ccm
