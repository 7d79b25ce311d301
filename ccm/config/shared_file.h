// One file for both nodes. Its "nodes" object has a section for each, which overrides the common keys.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "ccm/config/document.h"

namespace hapair::ccm {

// Replaces "nodes" by one node's section, with "node" and "partner", and returns that node's name. If `node` is empty,
// it comes from $HAPAIR_NODE, the file "node" beside the configuration, or the host name.
std::optional<std::string> select_node(nlohmann::json& root, const std::string& node, ConfigProblems& problems);

}  // namespace hapair::ccm
