// Derives from the findings whether each node could take over.
#pragma once

#include "proto/control.pb.h"

namespace hapair::agent {

// Sets `directions` and `failover` from `findings` and `pools`.
void judge_directions(const std::string& node, const std::string& partner, control::v1::Health& health);

}  // namespace hapair::agent
