// The token that admits the partner's connection to a port. It derives from the rail's session key, and is valid for
// one exposure (see session.h).
#pragma once

#include <cstdint>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

// `exposer` owns the memory. `session` is the key of the rail that exposes the port. Each protection has its
// own token, so one that is sent in the clear is of no use for another.
PortToken port_token(const Key& session, const NodeName& exposer, std::string_view client, std::uint8_t index,
                     std::uint32_t exposure, PortProtection protection);

}  // namespace hapair::ccm
