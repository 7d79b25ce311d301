// Permissions on the control socket, by the peer's credentials. Root and the group hapair may give commands, the group
// hapair-view may only read, and nobody else can connect.
#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <string>

#include "agent/daemon/control/control_connection.h"

namespace hapair::agent {

std::optional<gid_t> group_named(const std::string& name);

// Identifies the peer. Its name in the event log is "root (pid 812)", "anna (uid 1000, pid 812)", or after sudo "root
// for anna (pid 812)".
ControlPeer peer_of(int fd, std::optional<gid_t> acting);

// Gives one more group access to the socket, through an ACL.
std::expected<void, std::string> open_to(const std::string& path, gid_t group);

}  // namespace hapair::agent
