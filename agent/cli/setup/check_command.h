// `hapair check` of one file, on this node.
#pragma once

#include <string>

#include "agent/client/contact.h"

namespace hapair::cli {

Exit check(const Common& common, const std::string& file);

}  // namespace hapair::cli
