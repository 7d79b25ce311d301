// `hapair check` of both nodes' files, and what it says of keys.
#pragma once

#include <string>
#include <vector>

#include "agent/cli/setup/check_findings.h"
#include "agent/client/contact.h"
#include "agent/config/agent_config.h"
#include "ccm/wire/mac.h"

namespace hapair::cli {

// Each file by itself, as far as it can be checked on one node, then whether the two belong together.
Exit check_pair(const Common& common, const std::string& one, const std::string& other);

// For a file that describes both nodes: checks the partner's section, and compares the two.
CheckFindings compare_sections(const agent::AgentConfig& config);

// Tells whether two nodes have the same key, and nothing else of it: "3f2a-90c1-77d0-4e1b".
std::string key_fingerprint(const std::string& key_file);
std::string key_fingerprint(const ccm::Key& key);
// A sentence where the key cannot be used.
std::vector<std::string> key_problems(const agent::AgentConfig& config);
// The same of a file that is refused for something else, so that all is told in one run.
std::vector<std::string> key_problems_of_refused(const std::string& file);

}  // namespace hapair::cli
