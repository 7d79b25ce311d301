#pragma once

#include "agent/tools/client/contact.h"

namespace hapair::cli {

// `hapair top`. Runs until the user quits, even while hapaird is down.
Exit show_top(const Common& common);

}  // namespace hapair::cli
