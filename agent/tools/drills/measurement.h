// Computes a drill's timings from both nodes' events and the probe's results. Pure. Inputs use the observer's
// CLOCK_BOOTTIME; results are milliseconds since the fault.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/tools/drills/catalogue.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

// Another host's clock offsets, as measured through its guardian or probe.
struct OtherClock {
  std::string boot_id;             // the boot for which `ahead_ns` is valid
  std::int64_t ahead_ns = 0;       // its CLOCK_BOOTTIME minus ours
  std::int64_t wall_ahead_ns = 0;  // its wall clock minus our CLOCK_BOOTTIME
  std::int64_t uncertain_ns = 0;   // half of the fastest round trip
};

struct Try {
  std::int64_t at_ns = 0;
  std::int64_t took_ns = 0;
  bool ok = false;
};

struct Seen {
  std::int64_t fault_ns = 0;
  std::int64_t undone_ns = 0;
  std::int64_t protected_ns = 0;  // 0 if the pair was not protected again in time
  cli::Json here;                 // an array of events
  cli::Json there;
  OtherClock partner;
  std::vector<Try> tries;  // in time order; empty if no probe ran
};

// {"figures", "phases", "marks", "outages"}
cli::Json measure(const Fault& fault, const agent::AgentConfig& config, const Seen& seen);

}  // namespace hapair::drills
