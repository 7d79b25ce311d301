// The text of `hapair fleet`: a row for each node, grouped by pair, then the problems.
#pragma once

#include <string>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

std::string fleet_text(const control::v1::FleetReply& fleet, const Style& style);

}  // namespace hapair::cli
