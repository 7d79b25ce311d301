// What hapaird shows to the consumers of its ccmd.
#pragma once

#include "ccm/wire/pair_view.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

// `block` is this node's own status.
ccm::AgentViewLayout consumer_view(heartbeat::Verdict partner, bool proven_down, const ccm::AgentBlockLayout& block);

}  // namespace hapair::agent
