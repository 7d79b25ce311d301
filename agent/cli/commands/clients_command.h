// `hapair clients`.
#pragma once

#include "agent/client/contact.h"

namespace hapair::cli {

// Asks ccmd, so it works without hapaird. If hapaird runs, its assessment of the partner's clients is added.
Exit show_clients(const Common& common);

}  // namespace hapair::cli
