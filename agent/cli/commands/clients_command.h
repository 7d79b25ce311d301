// `hapair clients`.
#pragma once

#include "agent/client/contact.h"

namespace hapair::cli {

// Asks the CCM: this works without the agent, which adds how it judges the partner's clients.
Exit show_clients(const Common& common);

}  // namespace hapair::cli
