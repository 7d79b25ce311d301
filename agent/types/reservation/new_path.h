// Registers a new path of a reserved disk when udev finds it. multipathd uses a path only after udev's rules have run,
// and it does not retry a write that the disk has refused.
#pragma once

#include <string>

#include "agent/types/reservation/key.h"
#include "agent/types/reservation/orders.h"

namespace hapair::agent {

// udev knows neither the pair's names nor its key. If this fails, the next monitor registers the path.
void leave_key_for_new_paths(const std::string& run_dir, ReservationKey key);
ReserveAnswer add_path(const std::string& device, const std::string& run_dir);

}  // namespace hapair::agent
