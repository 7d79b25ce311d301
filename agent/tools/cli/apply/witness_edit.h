// Adds, replaces or removes the witness in the file that describes both nodes. Pure.
#pragma once

#include <array>
#include <string>

#include "agent/tools/cli/setup/node_survey.h"

namespace hapair::cli {

using NodeNames = std::array<std::string, 2>;

// `device` becomes the only mailbox disk. Leases are written as by `hapair init`.
std::string with_witness(const std::string& text, const NodeNames& nodes, const std::string& device,
                         const std::array<NodeSurvey, 2>& surveys, bool wants_leases = true);
// Without a fence device, this also turns automatic takeover off.
std::string without_witness(const std::string& text, const NodeNames& nodes);

}  // namespace hapair::cli
