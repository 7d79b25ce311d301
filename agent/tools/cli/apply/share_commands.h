// What `hapair share remove` asks of a node.
#pragma once

#include <string>
#include "agent/tools/client/contact.h"

namespace hapair::cli {

// Whether this node's file, or the configuration that hapaird runs with, has each of these settings of a pool.
bool has_all_shares(const Common& common, const std::string& pool, const std::string& settings);

}  // namespace hapair::cli
