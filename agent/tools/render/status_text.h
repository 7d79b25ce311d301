// The text of `hapair status --verbose`.
#pragma once

#include <string>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

std::string status_text(const control::v1::StatusReply& status, const Style& style);

}  // namespace hapair::cli
