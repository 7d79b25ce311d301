// Implements `ccmd --probe-rails`. `hapair rails test` runs that command, so hapair itself needs no RDMA library.
#pragma once

#include <string>

#include "ccm/config/pair_config.h"

namespace hapair::ccm {

// Lines of "RAIL KEY VALUE" for each verbs rail. A rail whose device cannot be used has only the key "error".
std::string probe_rails(const PairConfig& config);

}  // namespace hapair::ccm
