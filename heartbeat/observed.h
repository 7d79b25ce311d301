// Converts an entry of ccmd's observation ring for PartnerWatch.
#pragma once

#include "ccm/wire/observation.h"
#include "heartbeat/partner_watch.h"

namespace hapair::heartbeat {

// A page of no known version becomes `unreadable`, and an unknown proof becomes `none`.
Observation observed(const ccm::ObservationLayout& raw);

}  // namespace hapair::heartbeat
