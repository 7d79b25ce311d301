#pragma once

#include <string>

#include "agent/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

// The level and the summary, which monitoring systems show, then a line for each finding.
std::string health_text(const control::v1::Health& health, const Style& style);
std::string uncovered_text(const control::v1::Health& health, const Style& style);
// 0 ok, 1 warning, 2 critical, 3 unknown.
int health_code(const control::v1::Health& health);

}  // namespace hapair::cli
