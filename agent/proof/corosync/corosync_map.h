// This node's keys in Corosync's cmap. Any call may block: see corosync_group.h.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "agent/proof/corosync/monitor_keys.h"

namespace hapair::agent {

class CorosyncMap {
 public:
  // Connects, and removes the keys of an earlier run. After any error, open a new connection.
  static std::expected<std::unique_ptr<CorosyncMap>, std::string> open();
  CorosyncMap(const CorosyncMap&) = delete;
  CorosyncMap& operator=(const CorosyncMap&) = delete;
  ~CorosyncMap();

  // Writes only the keys that have changed.
  std::expected<void, std::string> write(const MonitorKeys& keys);
  // Call at a clean exit, so that nobody reads stale values.
  void remove_all();

 private:
  CorosyncMap() = default;

  std::uint64_t handle_ = 0;
  bool open_ = false;
  MonitorKeys written_;
};

}  // namespace hapair::agent
