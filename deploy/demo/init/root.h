// Gives a node its own namespaces and root file system, with the host's /usr mounted read-only.
#pragma once

#include <expected>
#include <string>

#include "deploy/demo/init/spec.h"

namespace hapair::demo {

// Called by PID 1 of the new PID namespace. It enters the node's network, mount, UTS and IPC namespaces. It drops the
// host's mounts, because copies of them would keep the other node's disks busy.
std::expected<void, std::string> enter_machine(const NodeSpec& spec);

}  // namespace hapair::demo
