// Edits of the file that describes both nodes. They keep its comments. Pure.
#pragma once

#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/config_text.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

// Discarded if the text is not a JSON object.
nlohmann::json parse_config_text(const std::string& text);

struct MergedFile {
  std::string text;
  std::vector<std::string> separate_keys;  // these are in the nodes' sections
};
// Merges two files that each describe one node. A key that differs goes into the nodes' sections, unless the partner
// has the value of `active`, this node's running configuration: then it was edited here, and applies to both.
MergedFile merge_files(const std::string& own, const std::string& partner, const nlohmann::json& active);

// The reverse of merge_files() for one node, whose effective configuration is `document`. It may lack "partner".
std::string file_of_node(const std::string& shared, const std::string& node, const nlohmann::json& document);

// The partner's file, derived from this node's. Its fence devices are still this node's.
std::string mirrored_file(const std::string& own);

// Where `node` gets the value at `path` from: its section if that has it, otherwise the common keys.
TextPath path_for_node(const ConfigText& file, const std::string& node, const TextPath& path);

// Adapts the interface names and early boot settings of `node` to new hardware. Returns a sentence for each change.
std::vector<std::string> adapt_links(ConfigText& file, const std::string& node, const NodeSurvey& survey);

// The "ip" option of the only fence device of `node` that is a BMC.
std::expected<TextPath, std::string> bmc_address_path(const ConfigText& file, const std::string& node);
// Replaces the agent and the options of the only fence device of `node` that switches power.
std::expected<void, std::string> replace_power_device(ConfigText& file, const std::string& node,
                                                      const PlannedFence& fence);

// True if the file itself has a password.
bool has_password(const std::string& text);

}  // namespace hapair::cli
