// The heartbeat figures that `hapair status` and `hapair rails` share. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/tools/render/text.h"
#include "proto/control.pb.h"

namespace hapair::cli {

// Returns "round trip 12.3 us (mean 12.0 us)"; empty if none has been measured yet.
std::string round_trip_text(std::uint64_t last_ns, std::uint64_t mean_ns);
std::string suspicion_text(const control::v1::PartnerStatus& partner);
// Describes each current timeout and what sets it.
std::vector<std::string> limits_text(const control::v1::StatusReply& status, const Style& style);

}  // namespace hapair::cli
