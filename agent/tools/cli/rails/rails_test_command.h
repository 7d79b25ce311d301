// `hapair rails test`. It probes each RDMA device in a process of its own, and only watches the running ccmd.
#pragma once

#include "agent/tools/client/contact.h"

namespace hapair::cli {

Exit test_rails(const Common& common);

}  // namespace hapair::cli
