// `hapair rails`: ccmd's status of each rail, and hapaird's assessment of the partner. Pure.
#pragma once

#include <string>

#include "agent/tools/client/control_client.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"
#include "ccm/base/time.h"
#include "ccm/wire/observation.h"

namespace hapair::cli {

std::string rails_text(const ccm::CcmSelfLayout& self, Instant now, const Style& style);
Json rails_json(const ccm::CcmSelfLayout& self, Instant now);

std::string judgement_text(const OptionalStatus& agent, const Style& style);
Json judgement_json(const OptionalStatus& agent);

}  // namespace hapair::cli
