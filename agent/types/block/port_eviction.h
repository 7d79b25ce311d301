// Any account can bind the ports of iSCSI, NVMe and DRBD while they are free.
#pragma once

#include <string>

namespace hapair::block {

// Ends the processes of other accounts than root that keep the kernel from listening on a TCP endpoint, such as
// "192.0.2.10:3260" or "[2001:db8::10]:3260". Returns whether it is free then.
bool free_port(const std::string& endpoint);

}  // namespace hapair::block
