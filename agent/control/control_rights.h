// Who may do what on the control socket, as the kernel says who they are: root and the group hapair act, the group
// hapair-view looks, and nobody else gets in.
#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <string>

#include "agent/control/control_connection.h"

namespace hapair::agent {

std::optional<gid_t> group_named(const std::string& name);

// Who is at the other end. Its name, for the record, is "root (pid 812)" or "anna (uid 1000, pid 812)"; of a root who
// logged in as somebody else, "root for anna (pid 812)".
ControlPeer peer_of(int fd, std::optional<gid_t> acting);

// Opens the socket's file to one more group, by an access control list. The error is a sentence.
std::expected<void, std::string> open_to(const std::string& path, gid_t group);

}  // namespace hapair::agent
