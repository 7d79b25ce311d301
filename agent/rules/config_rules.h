// The rules for one configuration, whichever command or editor made it. `hapair init`, `check`, `apply` with the
// commands that use it, and a reload all refuse what these refuse. hapaird still starts with it, and reports it.
#pragma once

#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/storage/conflicts.h"
#include "agent/storage/tool_reports.h"
#include "agent/types/served_storage.h"
#include "agent/types/setup/review.h"

namespace hapair::agent {

// What repairs the other uses of a pool's storage on this node. `hapair prepare` knows only the installed file.
enum class Repairs : std::uint8_t { by_prepare, by_option, requested };

struct RuleOptions {
  cli::ReviewDepth depth = cli::ReviewDepth::file;
  MemberDisks members{};                      // as far as they are known
  std::vector<std::string> expected_files{};  // password files that are about to be installed
  PoolList active_pools{};                    // those that the configuration would replace
  Repairs repairs = Repairs::by_prepare;
  ToolReports caches{};  // how the volumes cache writes, as far as that is known
};

struct RuleFindings {
  cli::CheckFindings found;  // includes the next two
  std::vector<Conflict> conflicts;
  ServedStorage storage;
};

RuleFindings check_rules(const AgentConfig& config, const RuleOptions& options);
// For hapaird's background thread. The storage outside its pool also has what else on this node starts or serves it.
RuleFindings check_active_rules(const AgentConfig& config, const ToolReports& reports);

// All but the conflicts, and the storage outside its pool.
std::vector<std::string> problems_beside_storage(const RuleFindings& rules);
// The problems that are not among `old`, wherever they stand in the file.
std::vector<std::string> new_problems(const std::vector<std::string>& old, const std::vector<std::string>& problems);
// A problem without its file, line and key.
std::string sentence_of(const std::string& problem);

}  // namespace hapair::agent
