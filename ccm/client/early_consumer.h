// Lets a consumer that the initramfs has started run on in the real system.
#pragma once

namespace hapair::ccm {

// See hapair_follow_root() in hapair_ports.h. One thread at a time may call it.
bool follow_root();

}  // namespace hapair::ccm
