// Finds storage that acknowledges a write while it is only in this node's memory. Such a write is lost with the node,
// and the client is not told: it reconnects to the partner, where its next flush succeeds.
#pragma once

#include <set>
#include <string>
#include <vector>
#include "agent/storage/tool_reports.h"

namespace hapair::agent {

struct CacheFinding {
  std::string cause;                   // includes the remedy
  std::vector<std::string> command{};  // the remedy, if it is one command
  bool certain = true;
  bool tolerated = false;  // the user has opted out, or the pool's next start repairs it; otherwise a rule refuses it
};
using CacheRisk = std::vector<CacheFinding>;  // empty if every acknowledged write is durable
CacheRisk unknown_cache(const std::string& name, const char* program);
// For a setting by which the user accepts the loss.
CacheRisk chosen_cache(std::string cause);

// How a server writes to its storage.
enum class CacheUse : std::uint8_t {
  device,     // to a device, which it flushes only when its client does
  flushed,    // it flushes before it acknowledges a write
  unflushed,  // to a file system, without flushing every change
};

class CacheSearch {
 public:
  // `own_mounts` are the directories that hapair mounts with the options that their servers need.
  CacheSearch(const Usages& usages, const ToolReports& reports, const std::vector<std::string>& own_mounts);

  // Checks the device behind a target that flushes only when its client does.
  CacheRisk of_device(const std::string& path);
  // Checks the storage behind a server that flushes before it acknowledges a write.
  CacheRisk of_flushed(const std::string& path);
  // Checks a served directory, and the file systems below it.
  CacheRisk of_datasets(const std::string& directory);
  // The same for a server that does not flush every change.
  CacheRisk of_unflushed(const std::string& directory);
  bool is_device(const std::string& path);

 private:
  CacheRisk of_tree(const std::string& directory, CacheUse use);
  [[nodiscard]] CacheRisk of_mount(const MountEntry* mount, CacheUse use) const;

  Resolver resolver_;
  const ToolReports& reports_;
  std::set<std::string> own_mounts_;
};

}  // namespace hapair::agent
