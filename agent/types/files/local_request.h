// Asks a server in this network namespace whether it is alive.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace hapair::files {

// The first bytes of the answer over TCP. Empty if the connection fails, and nothing after `timeout_ms`, which may be
// -1.
std::optional<std::string> ask_local_port(std::uint16_t port, const std::string& request, int timeout_ms);
// Whether a TCP socket listens on this port, on any address. Does not connect.
bool listens_locally(std::uint16_t port);
// An address for clients on which no TCP socket listens on this port. Empty if there is none. Does not connect.
std::string address_without_listener(std::uint16_t port);

}  // namespace hapair::files
