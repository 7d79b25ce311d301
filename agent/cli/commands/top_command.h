// `hapair top`.
#pragma once

#include "agent/client/contact.h"

namespace hapair::cli {

// Until it is ended, also while the agent is away.
Exit show_top(const Common& common);

}  // namespace hapair::cli
