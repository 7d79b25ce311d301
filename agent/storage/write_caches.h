// Finds exports that acknowledge a write while it is only in this node's memory. Such a write is lost with the node,
// and the client is not told: it reconnects to the partner, where its next flush succeeds.
#pragma once

#include <string>
#include <vector>

#include "agent/config/pool_config.h"
#include "agent/core/model/model.h"
#include "agent/storage/tool_reports.h"

namespace hapair::agent {

struct VolatileCache {
  ResourceId resource;
  std::string text;                    // a sentence with the remedy
  std::vector<std::string> command{};  // the remedy, if it is one command
};

std::vector<VolatileCache> find_volatile_caches(const std::vector<PoolConfig>& pools, const ToolReports& reports);

}  // namespace hapair::agent
