// Why a live partner cannot do its work: a refused configuration or an incompatible version.
#pragma once

#include <string>

#include "heartbeat/partner_watch.h"

namespace hapair::agent {

// Empty if there is no such problem.
std::string partner_problem(const heartbeat::PartnerWatch& watch);

}  // namespace hapair::agent
