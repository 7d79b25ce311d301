#pragma once

#include "agent/tools/client/contact.h"

namespace hapair::cli {

// `hapair clients`. It asks ccmd, so it works without hapaird. If hapaird runs, its assessment is added.
Exit show_clients(const Common& common);

}  // namespace hapair::cli
