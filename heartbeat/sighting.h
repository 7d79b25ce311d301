// The partner's boot ID and phase, taken only from an authenticated page. The permit `rebooted` is based on it.
#pragma once

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/names.h"

namespace hapair::heartbeat {

struct Sighting {
  Instant when;  // of the observation
  BootId boot_id;
  ccm::BootPhase phase = ccm::BootPhase::unknown;

  // Compares everything except the time.
  [[nodiscard]] bool same_place(const Sighting& other) const {
    return boot_id == other.boot_id && phase == other.phase;
  }
};

}  // namespace hapair::heartbeat
