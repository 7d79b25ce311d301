// `hapair check` of both nodes' files, and the checks of the pair's key.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/tools/client/contact.h"
#include "agent/types/setup/check_findings.h"
#include "ccm/wire/mac.h"

namespace hapair::cli {

// Validates each file without inspecting devices or programs, and then checks that the two match.
Exit check_pair(const Common& common, const std::string& one, const std::string& other);

CheckFindings compare_files(const agent::AgentConfig& own, const agent::AgentConfig& partner);
// For a file that describes both nodes: checks the partner's section, and compares the two.
CheckFindings compare_sections(const agent::AgentConfig& config);

// A hash such as "3f2a-90c1-77d0-4e1b", which shows only whether two keys are the same.
std::string key_fingerprint(const std::string& key_file);
std::string key_fingerprint(const ccm::Key& key);
// Why the key is unusable, if it is.
std::vector<std::string> key_problems(const agent::AgentConfig& config);
// Like key_problems(), for a file that failed validation, so that one run reports all errors.
std::vector<std::string> key_problems_of_refused(const std::string& file);

}  // namespace hapair::cli
