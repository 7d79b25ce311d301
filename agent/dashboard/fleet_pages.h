// The pages of other nodes that the configuration names, and what each says of its node: a fleet without Corosync. They
// are asked one after the other, by a thread of their own, for as long as somebody looks.
#pragma once

#include <condition_variable>
#include <expected>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "agent/config/dashboard_config.h"
#include "agent/render/json.h"
#include "ccm/base/time.h"

namespace hapair::dashboard {

class FleetPages {
 public:
  // `pace`: between two rounds. The error is a sentence.
  static std::expected<std::unique_ptr<FleetPages>, std::string> open(const agent::FleetPagesConfig& config,
                                                                      Duration pace = std::chrono::seconds(2));
  FleetPages(const FleetPages&) = delete;
  FleetPages& operator=(const FleetPages&) = delete;
  ~FleetPages();

  // A row for each page, in the configuration's order: its address as "page", what it says of its node, or why it is
  // not known as "problem".
  cli::Json rows();

 private:
  FleetPages(agent::FleetPagesConfig config, std::string login, Duration pace);
  void run();
  [[nodiscard]] cli::Json ask(const std::string& page) const;

  const agent::FleetPagesConfig config_;
  const std::string login_;  // NAME:PASSWORD; may be empty
  const Duration pace_;
  SystemClock clock_;
  std::mutex mutex_;  // of what follows, to the next empty line
  std::condition_variable changed_;
  bool ending_ = false;
  Instant wanted_until_{};
  std::vector<cli::Json> rows_;

  std::thread thread_;
};

}  // namespace hapair::dashboard
