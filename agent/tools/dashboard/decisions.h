// The dashboard's timeline: one line for each significant decision. Pure.
#pragma once

#include <cstddef>

#include "agent/tools/render/json.h"
#include "proto/control.pb.h"

namespace hapair::dashboard {

inline constexpr std::size_t kDecisionsShown = 40;

// Newest first: {"decision", "wall_us", "took_ms", "severity", "text", "pools", "steps"}.
cli::Json decisions_json(const control::v1::RecordsReply& records);

}  // namespace hapair::dashboard
