// Repairs an ownership record that is not the one that hapaird last wrote in this boot, such as a restored backup.
#pragma once

#include "agent/core/model/model.h"

namespace hapair::agent {

// `written` is the last record written. An older hapair may have run since, so each pool gets the later of its two
// entries. If their order is unknown, the result keeps lease obligations and drops evidence for a takeover.
DurableState merge_records(const DurableState& found, const DurableState& written);

}  // namespace hapair::agent
