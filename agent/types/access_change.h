// Finds who would gain access through a change of the pools. Pure.
#pragma once

#include "agent/types/resource_type.h"

namespace hapair::agent {

struct AccessChange {
  Lines widenings;  // a sentence for each client that gains a right
  Lines refusals;   // changes that would grant it to clients that they do not name
};

AccessChange access_change(const PoolList& active, const PoolList& next);

}  // namespace hapair::agent
