// `hapair events` and `hapair why`.
#pragma once

#include <cstdint>
#include <string>

#include "agent/tools/client/contact.h"

namespace hapair::cli {

struct EventsOptions {
  std::uint32_t last = 0;  // 0: the default count, or no limit if `since` or `decision` is set
  std::string since;       // "30s", "10m", "2h", "1d" ago
  std::uint64_t decision = 0;
  std::string pool;
  bool follow = false;
  bool both = false;
};

Exit show_why(const Common& common, std::uint64_t decision);  // 0: the newest significant one
Exit show_events(const Common& common, const EventsOptions& options);

}  // namespace hapair::cli
