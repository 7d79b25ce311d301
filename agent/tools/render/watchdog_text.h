// Describes the watchdog for `hapair status` and `hapair rails`, and its limits for `hapair check`. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "agent/tools/render/text.h"

namespace hapair::cli {

// The watchdog fields that both hapaird and ccmd report.
struct WatchdogSummary {
  std::string device;
  std::string state;  // "absent", "armed" or "unfit"; "none" or empty if no watchdog is configured
  std::string problem;
  std::uint64_t timeout_ms = 0;
  std::int64_t fed_until_ns = 0;  // 0: no client has a deadline
  std::string fed_for;
  bool container = false;  // true: it kills the node's container; false: it resets the machine
  bool untested = false;
  std::uint64_t reset_ms = 0;  // the tested time until the reset; 0: unknown
};

std::string watchdog_text(const WatchdogSummary& watchdog, std::int64_t now_ns, const Style& style);

// What a container's watchdog does not cover, unlike a device (ccm/container/node_init.h).
std::vector<std::string_view> container_watchdog_limits();
// `promised_in` is the file that sets container_covers_pools; empty if none does.
std::string container_watchdog_text(const std::string& socket, const std::string& promised_in, const Style& style);

}  // namespace hapair::cli
