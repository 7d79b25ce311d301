// The file state_dir/holds, version 1. Little-endian; texts are padded with zeros.
//
//    0  magic "HAPHOLDS", version u32, count u32
//   16  the writer's boot ID (16 bytes); its CLOCK_BOOTTIME in ns, i64; its wall clock in us, i64
//   48  for each note, 224 bytes: since_wall_us i64, ends_ns i64 (0: never), kind u8, 7 zeros, subject (32), by (48),
//       reason (120)
//  end  CRC32C of all bytes before, u32
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <vector>
#include "agent/health/holds/hold_notes.h"
#include "ccm/base/ids.h"

namespace hapair::agent {

inline constexpr const char* kHoldFile = "holds";
inline constexpr std::size_t kMaxHoldFileBytes = 16384;

struct ClockReading {
  BootId boot_id;
  Instant now;
  std::int64_t wall_us = 0;
};

std::vector<std::byte> encode_holds(const HoldNoteMap& notes, const ClockReading& clocks);
// After a reboot, the wall clock tells how much of a time limit has passed. A limit never grows.
std::expected<HoldNoteMap, std::string> decode_holds(std::span<const std::byte> bytes, const ClockReading& clocks);

}  // namespace hapair::agent
