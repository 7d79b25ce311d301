// What a drill took, from the records of both nodes and the tries of a client. Pure: times are the observer's
// CLOCK_BOOTTIME, and in what is returned milliseconds since the fault.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/drills/catalogue.h"
#include "agent/render/json.h"

namespace hapair::drills {

// Another host's clocks, as they stood when its guardian or probe was asked.
struct OtherClock {
  std::string boot_id;             // the life of its kernel that `ahead_ns` is of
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
  std::int64_t protected_ns = 0;  // 0: it was not within the time that was given
  cli::Json here;                 // records, an array
  cli::Json there;
  OtherClock partner;
  std::vector<Try> tries;  // by their time; none: no probe ran
};

// {"figures", "phases", "marks", "outages"}
cli::Json measure(const Fault& fault, const agent::AgentConfig& config, const Seen& seen);

}  // namespace hapair::drills
