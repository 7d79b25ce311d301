// The text of `hapair history`.
#pragma once

#include <string>

#include "agent/tools/render/text.h"
#include "proto/history.pb.h"

namespace hapair::cli {

std::string availability_text(const history::v1::Availability& availability, const Style& style);

}  // namespace hapair::cli
