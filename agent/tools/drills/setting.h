// What `hapair drill` loads before it acts: the configuration, the fault, and both nodes' status.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/drill_config.h"
#include "agent/tools/client/contact.h"
#include "agent/tools/drills/catalogue.h"
#include "agent/tools/drills/readiness.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

inline constexpr Duration kPartnerTimeout = std::chrono::seconds(10);  // for one answer over drills.partner_command

struct Setting {
  agent::AgentConfig config;
  agent::DrillConfig drills;
};

std::expected<Setting, cli::Failure> load(const cli::Common& common);
std::expected<const Fault*, cli::Failure> find_fault(const std::string& name);

// Succeeds if `yes` is the pair's name, or if the operator types that after reading `impact`.
std::expected<void, cli::Failure> confirm_pair(const cli::Common& common, const agent::AgentConfig& config,
                                               std::string yes, const std::string& impact);

// A command line for this program with the same node options.
std::vector<std::string> on_this_node(const cli::Common& common, std::vector<std::string> words);
// The command that runs `words` on the partner.
std::vector<std::string> on_partner(const agent::DrillConfig& drills, std::vector<std::string> words);
// The JSON in the last line of such a command's output, which may begin with a login banner.
cli::Json answer_in(const std::string& output);
// Returns hapaird's status. If it does not answer, returns nothing and sets `silence` to the reason.
std::optional<Status> status_here(const cli::Common& common, std::string& silence);
PairView observe_pair(const cli::Common& common, const agent::DrillConfig& drills);

}  // namespace hapair::drills
