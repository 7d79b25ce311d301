// Poison: a node orders its partner's ccmd to stop all pools there, and learns when they have stopped. This file has
// the wire format, and the messages between a node's own daemons.
//
// The order is a record in slot 2 of the mailbox page (mailbox_page.h), under the session's key. It names both
// incarnations, the session's nonces, the target's boot ID and a serial. A late or repeated order, or one for another
// boot, only increments a counter. If the sender stops waiting, it rewrites the order as withdrawn. Otherwise a node
// that recovers from a hang would stop its pools for nothing.
//
// The answer is in the rarely changing part of the target's status page, and names the order. It needs no MAC of its
// own: it counts only on a page with the session's MAC, which also covers the incarnation and the boot ID.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "ccm/base/ids.h"

namespace hapair::ccm {

// Bits of SessionBlockLayout::capabilities.
inline constexpr std::uint64_t kCapabilityPoison = 1;
inline constexpr std::uint64_t kCapabilityPoisonReset = 2;  // PoisonOrder::resets is understood

struct PoisonOrder {
  Incarnation from;          // the sender's incarnation
  std::uint64_t serial = 0;  // 0: there is no order
  bool withdrawn = false;    // the sender no longer waits, so remaining steps may be skipped
  bool resets = false;       // the target must reset at once, because stopping its pools is not enough
  bool operator==(const PoisonOrder&) const = default;
};

// A poison order that this node is about to send.
struct PoisonWrite {
  std::uint64_t serial = 0;
  bool withdrawn = false;
  bool resets = false;
  bool operator==(const PoisonWrite&) const = default;
};

// A bit in the request number (PoisonSelfLayout::asked) that demands a reset.
inline constexpr std::uint64_t kPoisonResets = std::uint64_t{1} << 63;

// The target's progress. Wire format.
enum class PoisonState : std::uint8_t {
  none = 0,
  accepted = 1,   // the target's hapaird must now stop its pools
  stopped = 2,    // no resource runs on the target, and none starts without newer proof
  resetting = 3,  // the pools did not stop in time, so the target resets; only a new boot ID confirms that
  cannot = 4,     // the pools did not stop, and the target cannot reset itself; see PoisonReason
};
inline constexpr std::uint8_t kPoisonStates = 5;
std::string_view text_of(PoisonState state);

// Why a target cannot reset. Wire format; later values are shown as unknown.
enum class PoisonReason : std::uint8_t {
  none = 0,
  no_reset = 1,         // ccm.poison.reset is "none"
  no_watchdog = 2,      // the target's ccmd holds no watchdog that can reset the node
  watchdog_failed = 3,  // the watchdog was no longer fed, but did not reset the node in time
  sysrq_failed = 4,     // the sysrq write failed with errno `error`
};
std::string_view text_of(PoisonReason reason);

struct PoisonAnswerLayout {
  std::uint64_t from_incarnation;  // this and `serial` identify the order
  std::uint64_t serial;
  std::uint8_t state;   // PoisonState
  std::uint8_t reason;  // PoisonReason
  std::uint16_t zero_a;
  std::int32_t error;
  std::uint64_t zero_b;
  bool operator==(const PoisonAnswerLayout&) const = default;
};
static_assert(sizeof(PoisonAnswerLayout) == 32);
static_assert(offsetof(PoisonAnswerLayout, serial) == 8);
static_assert(offsetof(PoisonAnswerLayout, state) == 16);
static_assert(offsetof(PoisonAnswerLayout, error) == 20);

// The progress of this node's own order, as ccmd reports it to hapaird.
enum class PoisonProgress : std::uint8_t {
  none = 0,
  written = 1,    // the order is in the partner's mailbox, or on its way
  accepted = 2,   // accepted, resetting, stopped and cannot mean the same as in PoisonState
  resetting = 3,  // lasts until the partner disappears or shows a new boot ID
  stopped = 4,
  cannot = 5,
  no_rail = 6,    // no rail is connected, so nothing was written
  not_known = 7,  // the partner's ccmd does not support poison, so nothing was written
  lost = 8,       // every rail was lost before there was an answer
  restarted = 9,  // the partner's ccmd restarted before there was an answer
  rebooted = 10,  // the partner has a new boot ID
};
// True if the order can make no further progress.
bool is_final(PoisonProgress progress);

struct PoisonSelfLayout {
  // The partner's order against this node.
  std::uint64_t number;  // counts the orders of this incarnation, from 1; 0: none
  std::uint64_t from_incarnation;
  std::uint64_t serial;
  std::int64_t accepted_at_ns;  // CLOCK_BOOTTIME
  std::uint8_t state;           // PoisonState
  std::uint8_t reason;          // PoisonReason
  // This node's order against its partner.
  std::uint8_t progress;        // PoisonProgress
  std::uint8_t partner_reason;  // set for `cannot`
  std::int32_t partner_error;
  std::uint64_t asked;  // the request number that `progress` refers to; 0: none
};
static_assert(sizeof(PoisonSelfLayout) == 48);
static_assert(offsetof(PoisonSelfLayout, state) == 32);
static_assert(offsetof(PoisonSelfLayout, asked) == 40);

}  // namespace hapair::ccm
