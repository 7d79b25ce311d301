// Samples this machine's pressure (Documentation/accounting/psi.rst), steal time and clocks. It reads only /proc, so no
// disk can delay it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "ccm/base/time.h"
#include "heartbeat/local_health.h"

namespace hapair::agent {

// The total on the "full" line of a /proc/pressure file; empty if there is no such line.
std::optional<Duration> parse_full_pressure(std::string_view text);

struct ProcessorTicks {
  std::uint64_t stolen = 0;
  std::uint64_t all = 0;
};
// Parses the first line of /proc/stat (proc(5)); empty if it is malformed.
std::optional<ProcessorTicks> parse_processor_ticks(std::string_view text);

// The offset of the wall clock from CLOCK_BOOTTIME.
Duration wall_ahead(const Clock& clock);

// The caller must fill in LocalSample::latest.
heartbeat::LocalSample sample_local_state(const Clock& clock);

}  // namespace hapair::agent
