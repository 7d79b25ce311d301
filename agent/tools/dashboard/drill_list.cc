#include "agent/tools/dashboard/drill_list.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace hapair::dashboard {
namespace {

using cli::Json;

Json row_of(const Json& drill) {
  Json row = Json::object();
  for (const char* key : {"drill", "fault", "partner", "began_wall_us", "ok"}) row[key] = drill.value(key, Json());
  const Json& figures = drill["measured"]["figures"];
  for (const char* key : {"verdict_ms", "outage_ms", "protected_again_ms"}) row[key] = figures.value(key, Json());
  return row;
}

}  // namespace

Json DrillList::rows() {
  std::vector<std::string> names = archive_.names();
  std::ranges::reverse(names);
  const std::scoped_lock lock(mutex_);
  std::map<std::string, Json> known;
  Json rows = Json::array();
  for (const std::string& name : names) {
    if (rows.size() == kDrillsShown) break;
    auto found = known_.extract(name);
    if (found.empty()) {
      // A report that is being written is read next time.
      const auto drill = archive_.read(name);
      if (!drill) continue;
      known.emplace(name, row_of(*drill));
    } else {
      known.insert(std::move(found));
    }
    rows.push_back(known.at(name));
  }
  known_ = std::move(known);
  return rows;
}

}  // namespace hapair::dashboard
