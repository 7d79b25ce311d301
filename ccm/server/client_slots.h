// Who may register with ccmd. Consumers cannot take the slots of hapair's own programs.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "ccm/wire/observation.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

inline constexpr std::array<std::string_view, 2> kDaemonClients{kAgentClientName, "hapair-relay"};
inline constexpr std::size_t kMaxConsumers = kMaxClients - kDaemonClients.size();
// These only ask ccmd. While the status page has no room for one, it gets a slot that the partner does not see.
inline constexpr std::array<std::string_view, 6> kCommandClients{
    "hapair-clients", "hapair-key", "hapair-phase", "hapair-rails", "hapair-rails-test", "hapaird-refused"};
inline constexpr std::size_t kAllSlots = kMaxClients + kCommandClients.size();

inline bool is_daemon_client(std::string_view name) { return std::ranges::count(kDaemonClients, name) > 0; }

}  // namespace hapair::ccm
