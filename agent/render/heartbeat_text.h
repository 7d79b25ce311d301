// What `hapair status` and `hapair rails` both say of the partner's heartbeats. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

// "round trip 12.3 us (mean 12.0 us)"; empty before the first.
std::string round_trip_text(std::uint64_t last_ns, std::uint64_t mean_ns);
std::string suspicion_text(const control::v1::PartnerStatus& partner);
// Which limits are in force and why: a sentence each.
std::vector<std::string> limits_text(const control::v1::StatusReply& status, const Style& style);

}  // namespace hapair::cli
