// What only the programs of the storage layers can tell: the disks below their storage, and how a volume caches writes.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/storage/resolver.h"

namespace hapair::agent {

struct ToolReports {
  MemberDisks members;
  std::map<std::string, std::string> cache_settings;  // by location; only its layer knows what a value means
  std::set<std::string> unanswered;                   // the subjects of the queries that failed last time

  // Resolves the path now, because the names of disks can change.
  void add_member(const std::string& container, const std::string& path, Resolver& resolver);
  void forget_settings(const std::string& prefix);
};

struct ToolQuery {
  std::vector<std::string> words;  // of a command that changes nothing
  std::function<void(const std::string& output, ToolReports&)> read{};
  std::string subject{};  // for a query of cache settings: the location that it covers

  [[nodiscard]] ProcessSpec call() const;
  // A query that failed leaves the earlier answers as they are.
  void take(const ProcessResult& result, ToolReports& reports) const;
};

// The queries whose answers last, and those that must be repeated (see LayerTraits::asked_while_active).
std::vector<ToolQuery> lasting_queries(const Usages& usages);
std::vector<ToolQuery> repeated_queries(const Usages& usages);
// Runs all of those queries, and waits for them.
ToolReports ask_tools(const Usages& usages);

}  // namespace hapair::agent
