// Copies the files that a configuration names to a partner that lacks them. An existing file is never replaced.
#pragma once

#include <expected>
#include <set>
#include <string>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/node_messages.h"

namespace hapair::cli {

// This node's files that the partner needs with this configuration. Without the key, fence passwords and packages.
std::set<std::string> files_to_offer(const agent::AgentConfig& partners);
// A delivery of these files, with their owners and modes.
std::expected<Delivery, std::string> delivery_of_files(const std::set<std::string>& paths);
// Notes the offered files that this node lacks, and drops the plan's complaints about them.
void plan_missing_files(const Delivery& delivery, NodePlan& plan);

}  // namespace hapair::cli
