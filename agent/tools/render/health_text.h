#pragma once

#include <string>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

// The level and the summary, on the one line that monitoring systems show.
std::string verdict_text(const control::v1::Health& health, const Style& style);
std::string findings_text(const google::protobuf::RepeatedPtrField<control::v1::HealthFinding>& findings,
                          const Style& style);
// The verdict, then the findings.
std::string health_text(const control::v1::Health& health, const Style& style);
std::string uncovered_text(const control::v1::Health& health, const Style& style);
// 0 ok, 1 warning, 2 critical, 3 unknown.
int health_code(const control::v1::Health& health);

}  // namespace hapair::cli
