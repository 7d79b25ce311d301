// Checks the local Corosync for `hapair check`, if leases depend on its quorum.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"
#include "ccm/base/time.h"

namespace hapair::cli {

struct QuorumFound {
  std::string problem;  // why Corosync cannot grant leases; empty if it can
  std::string trouble;
  std::string text;
  Duration slack{};
};
// Empty for another arbiter; an error if Corosync does not answer.
using QuorumCheck = std::optional<std::expected<QuorumFound, std::string>>;

// Runs hapaird for the query, because loading Corosync's libraries would slow down every call of hapair. Waits some
// seconds for a hung Corosync.
QuorumCheck check_quorum(const agent::AgentConfig& config);
// Why leases are unavailable now; empty if they are available.
std::string quorum_warning(const QuorumCheck& look);
std::string quorum_text(const QuorumCheck& look, const Style& style);
Json quorum_json(const QuorumCheck& look);

}  // namespace hapair::cli
