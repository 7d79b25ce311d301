// Repairs an ownership record that is not the one that hapaird last wrote in this boot, such as a restored backup.
#pragma once

#include "agent/core/model/model.h"

namespace hapair::agent {

// `written` is that last record. An earlier release may have run since, so each pool gets the later of its two entries.
// Where their order is not known, it keeps every obligation and drops every proof.
DurableState merge_records(const DurableState& found, const DurableState& written);

}  // namespace hapair::agent
