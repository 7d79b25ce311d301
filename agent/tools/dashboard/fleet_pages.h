// Polls the configured dashboards of other nodes, for a fleet without Corosync. A separate thread asks them in turn
// while somebody is watching.
#pragma once

#include <condition_variable>
#include <expected>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "agent/config/dashboard_config.h"
#include "agent/tools/render/json.h"
#include "ccm/base/time.h"

namespace hapair::dashboard {

class FleetPages {
 public:
  // `pace` is the time between rounds.
  static std::expected<std::unique_ptr<FleetPages>, std::string> open(const agent::FleetPagesConfig& config,
                                                                      Duration pace = std::chrono::seconds(2));
  FleetPages(const FleetPages&) = delete;
  FleetPages& operator=(const FleetPages&) = delete;
  ~FleetPages();

  // One row per dashboard, in configuration order: its address as "page", and its node's state or a "problem".
  cli::Json rows();

 private:
  FleetPages(agent::FleetPagesConfig config, std::string login, Duration pace);
  void run();
  [[nodiscard]] cli::Json ask(const std::string& page) const;

  const agent::FleetPagesConfig config_;
  const std::string login_;  // NAME:PASSWORD; may be empty
  const Duration pace_;
  SystemClock clock_;
  std::mutex mutex_;  // guards the members up to the next blank line
  std::condition_variable changed_;
  bool ending_ = false;
  Instant wanted_until_{};
  std::vector<cli::Json> rows_;

  std::thread thread_;
};

}  // namespace hapair::dashboard
