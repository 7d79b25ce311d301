// Finds what would keep the kernel's iSCSI or NVMe target from starting on this node.
#pragma once

#include <string>
#include "agent/types/block/target_settings.h"
#include "agent/types/rehearsal.h"

namespace hapair::agent {

void rehearse_port(const std::string& port, bool ipv6, Rehearsal& rehearsal);
void rehearse_configfs(Rehearsal& rehearsal);
void rehearse_exported_disk(const block::Disk& exported, Rehearsal& rehearsal);

}  // namespace hapair::agent
