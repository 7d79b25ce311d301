// Who may register with ccmd. Consumers cannot take the slots of hapair's own programs.
//
// The first kMaxClients slots are listed on the status page. Ports, progress reports and watchdog deadlines need such a
// slot, so a consumer that uses none of them gives its own up to one that does.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "ccm/wire/observation.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

inline constexpr std::array<std::string_view, 2> kDaemonClients{kAgentClientName, "hapair-relay"};
inline constexpr std::array<std::string_view, 6> kCommandClients{
    "hapair-clients", "hapair-key", "hapair-phase", "hapair-rails", "hapair-rails-test", "hapaird-refused"};
inline constexpr std::size_t kMaxConsumers = 32;
inline constexpr std::size_t kMaxListedConsumers = kMaxClients - kDaemonClients.size();
inline constexpr std::size_t kAllSlots = kMaxClients + kMaxConsumers + kCommandClients.size();
inline constexpr std::size_t kMaxConnections = 2 * kAllSlots;

inline bool is_daemon_client(std::string_view name) { return std::ranges::count(kDaemonClients, name) > 0; }
inline bool is_consumer(std::string_view name) {
  return !is_daemon_client(name) && std::ranges::count(kCommandClients, name) == 0;
}

}  // namespace hapair::ccm
