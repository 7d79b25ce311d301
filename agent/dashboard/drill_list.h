// The drills that were run on this node, for its page: a row for each, and the report that it opens.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "agent/drills/archive.h"
#include "agent/render/json.h"

namespace hapair::dashboard {

// So many of the newest.
inline constexpr std::size_t kDrillsShown = 20;

// For any thread.
class DrillList {
 public:
  explicit DrillList(const std::string& state_dir) : archive_(state_dir) {}

  // Newest first. A report is read once, however often and by whomever it is asked for.
  cli::Json rows();
  // The report as a page of its own; nothing where there is none of that name.
  [[nodiscard]] std::optional<std::string> page(const std::string& name) const { return archive_.page(name); }

 private:
  drills::Archive archive_;
  std::mutex mutex_;
  std::map<std::string, cli::Json> known_;  // of the drills that are shown
};

}  // namespace hapair::dashboard
