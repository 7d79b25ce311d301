// The drills that were run on this node, with their reports.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "agent/tools/drills/archive.h"
#include "agent/tools/render/json.h"

namespace hapair::dashboard {

// Only the newest are listed.
inline constexpr std::size_t kDrillsShown = 20;

// Thread-safe.
class DrillList {
 public:
  explicit DrillList(const std::string& state_dir) : archive_(state_dir) {}

  // Newest first. Each report is read only once.
  cli::Json rows();
  // The report as an HTML page; empty if there is none of that name.
  [[nodiscard]] std::optional<std::string> page(const std::string& name) const { return archive_.page(name); }

 private:
  drills::Archive archive_;
  std::mutex mutex_;
  std::map<std::string, cli::Json> known_;  // a cache of the listed drills
};

}  // namespace hapair::dashboard
