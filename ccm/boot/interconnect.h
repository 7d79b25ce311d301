// In an initramfs nobody else configures the network: each rail that has early_boot gets its interface up, its address
// and, where the device is made in software, its RDMA device.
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

// The kernel's name of the interface that `interface` of early_boot means; nothing where there is none yet. `sysfs` is
// /sys/class/net.
std::optional<std::string> find_interface(const std::string& sysfs, const std::string& interface);

// Whether udev has yet to decide the interface's name. It cannot rename an interface that is up. `root` is empty,
// except in tests.
bool udev_may_rename(const std::string& root, const std::string& interface, int index);

class Interconnect {
 public:
  explicit Interconnect(std::span<const RailConfig> rails);

  // Brings up what is there; what cannot be done is told and not tried again.
  void bring_up();
  // What is wrong so far, as sentences; a rail whose interface is not there is one of them.
  [[nodiscard]] std::vector<std::string> problems() const;
  // Waits for interfaces that appear later, two minutes at the most, and while `in_initramfs`: after that it is for the
  // system's own network configuration.
  void wait_for_rest(const std::function<bool()>& in_initramfs);

 private:
  [[nodiscard]] std::string waiting_names() const;

  std::vector<const RailConfig*> waiting_;  // of the caller's rails
  std::vector<std::string> failures_;
  Instant created_ = SystemClock().now();
};

}  // namespace hapair::ccm
