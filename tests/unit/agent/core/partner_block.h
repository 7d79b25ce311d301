// A status of the partner, as the daemon gives it to the engine.
#pragma once

#include <cstdint>

#include "agent/core/model/engine_events.h"
#include "agent/core/model/partner_view.h"

namespace hapair::agent {

inline PartnerBlock with_extension(PartnerBlock status, const PublishedView& view = {}) {
  status.extension = write_extension(view);
  return status;
}

}  // namespace hapair::agent
