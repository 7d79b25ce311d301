// Creates a network namespace as `ip netns add` does, but without its lock on /run/netns, which any account can hold.
#pragma once

#include <expected>
#include <string>

namespace hapair::agent {

// Its loopback interface is up. Does nothing if it exists. Call from the process's first thread.
std::expected<void, std::string> create_network_namespace(const std::string& name);

}  // namespace hapair::agent
