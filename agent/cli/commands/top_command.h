// `hapair top`.
#pragma once

#include "agent/client/contact.h"

namespace hapair::cli {

// Runs until the user ends it, even while hapaird is down.
Exit show_top(const Common& common);

}  // namespace hapair::cli
