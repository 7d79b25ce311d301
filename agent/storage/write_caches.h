// Finds storage that acknowledges a write while it is only in this node's memory. Such a write is lost with the node,
// and the client is not told: it reconnects to the partner, where its next flush succeeds.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "agent/storage/tool_reports.h"

namespace hapair::agent {

struct CacheFinding {
  std::string cause;                   // includes the remedy
  std::vector<std::string> command{};  // the remedy, if it is one command
  bool certain = true;
};
using CacheRisk = std::optional<CacheFinding>;
CacheRisk unknown_cache(const std::string& name, const char* program);

// How a server writes to its storage. These match the four checks of CacheSearch, in order.
enum class CacheUse : std::uint8_t { device, flushed, flushed_tree, unflushed_tree };

class CacheSearch {
 public:
  CacheSearch(const Usages& usages, const ToolReports& reports) : resolver_(usages), reports_(reports) {}

  // Checks the device behind a target that flushes only when its client does.
  CacheRisk of_device(const std::string& path);
  // Checks the storage behind a server that flushes before it acknowledges a write.
  CacheRisk of_flushed(const std::string& path);
  // Checks a served directory, and the ZFS datasets below its own.
  CacheRisk of_datasets(const std::string& directory);
  // The same for a server that does not flush every change.
  CacheRisk of_unflushed(const std::string& directory);
  bool is_device(const std::string& path);

 private:
  [[nodiscard]] CacheRisk of_mount(const MountEntry* mount, CacheUse use) const;

  Resolver resolver_;
  const ToolReports& reports_;
};

}  // namespace hapair::agent
