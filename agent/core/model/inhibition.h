// Maintenance and disabled automatic actions. They are stored on disk, so they survive restarts and reboots. Each lasts
// until an operator ends it or its time limit passes.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair::agent {

// Wall-clock milliseconds since 1970, for times that must survive a reboot. Within one boot, only CLOCK_BOOTTIME
// counts.
using WallTime = std::chrono::duration<std::int64_t, std::milli>;

inline constexpr Duration kMinute = std::chrono::minutes(1);

// The numbers are wire and disk format.
enum class Inhibited : std::uint8_t {
  takeover = 0,     // no automatic takeover
  giveback = 1,     // no automatic giveback
  maintenance = 2,  // neither, and resources are not monitored, restarted, started or handed over
  // The partner was last seen in maintenance, so its pools are left alone even if it becomes unreachable.
  partner_maintenance = 3,
};
inline constexpr std::size_t kInhibited = 4;
std::string_view text_of(Inhibited what);

// Who has set a hold or an inhibition, which decides what ends it. Its reason is only shown. Disk format.
enum class HoldCause : std::uint8_t {
  operator_ = 1,
  pair_stop = 2,            // the pool starts again after a node's next boot
  outdated_file = 3,        // the node has missed a change; `hapair apply` ends its standby
  outdated_in_standby = 4,  // the same, but an operator had set the standby before, so it stays
  apply = 5,                // `hapair apply` has disabled takeover while the nodes' links differ
};

// The sizes of `reason` and `by` on disk.
inline constexpr std::size_t kReasonBytes = 120;
inline constexpr std::size_t kByBytes = 48;

struct Inhibition {
  bool on = false;
  WallTime since{};
  WallTime length{};  // 0: unlimited
  WallTime until{};   // the end, for use after a reboot
  Instant ends;       // the end, valid only in the boot that wrote the record
  std::string by;
  std::string reason;
  HoldCause cause = HoldCause::operator_;
  bool operator==(const Inhibition&) const = default;
};
using Inhibitions = std::array<Inhibition, kInhibited>;

// The start of an automatic fence.
struct FenceStamp {
  WallTime wall{};  // for use after a reboot
  Instant when;     // valid only in the boot that wrote the record
  bool operator==(const FenceStamp&) const = default;
};

}  // namespace hapair::agent
