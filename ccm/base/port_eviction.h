// Any account can bind the ports of ccmd, iSCSI, NVMe and DRBD while they are free. These functions end such processes,
// unless they run as root.
#pragma once

#include <sys/socket.h>
#include <string>
#include "ccm/base/fd.h"

namespace hapair {

// Sets errno if it fails. It may take two seconds, so call it only at a start.
[[nodiscard]] bool bind_by_force(const Fd& socket, const sockaddr* address, socklen_t size);

// For a TCP endpoint on which the kernel will listen, such as "192.0.2.10:3260" or "[2001:db8::10]:3260". Returns
// whether it is free.
bool free_port(const std::string& endpoint);

}  // namespace hapair
