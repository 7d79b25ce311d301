// What `hapair check` says of the Corosync that runs on this node, where leases are to rest on its quorum.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/render/json.h"
#include "agent/render/text.h"
#include "ccm/base/time.h"

namespace hapair::cli {

struct QuorumFound {
  std::string problem;  // why no lease rests on it; empty: leases do
  std::string trouble;
  std::string text;
  Duration slack{};
};
// Nothing where the arbiter is another one; an error where Corosync does not answer.
using QuorumLook = std::optional<std::expected<QuorumFound, std::string>>;

// hapaird asks: it has Corosync's libraries, and each call of hapair would spend most of its time on loading them.
// Waits for a Corosync that hangs, some seconds.
QuorumLook look_at_quorum(const agent::AgentConfig& config);
// Why there would be no leases now; empty: there would be.
std::string quorum_warning(const QuorumLook& look);
std::string quorum_text(const QuorumLook& look, const Style& style);
Json quorum_json(const QuorumLook& look);

}  // namespace hapair::cli
