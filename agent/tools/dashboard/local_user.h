// Finds the local user at the other end of a loopback connection, for the event log.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hapair::dashboard {

// The UID of the socket that is bound to `port` and connected to `to_port`. `table` is the content of /proc/net/tcp or
// tcp6.
std::optional<unsigned> owner_in(std::string_view table, int port, int to_port);
// "anna", or "uid 1000" for a user without a name; empty if unknown.
std::string local_user(int port, int to_port);

}  // namespace hapair::dashboard
