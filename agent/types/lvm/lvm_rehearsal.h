// Finds the settings and missing programs that would keep LVM from activating a group on this node.
#pragma once

#include <string>
#include "agent/types/rehearsal.h"

namespace hapair::agent {

void rehearse_system_id(Rehearsal& rehearsal);
void rehearse_activation(const std::string& group, Rehearsal& rehearsal);

}  // namespace hapair::agent
