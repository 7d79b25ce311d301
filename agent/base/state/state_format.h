// The format of `state_dir/state`, which holds what must survive a crash of this node. It is fixed-width, little-endian
// and versioned, with a CRC32C. It names the pair and the node, so that another node's file is rejected.
//
//   offset
//      0  magic, version, bytes            the length of the whole file
//     16  crc                              CRC32C of the whole file with this field zero
//     20  pool_count
//     24  pair, node, boot id
//    104  pool_count pools of 120 bytes; 112 in versions 2 and 3, and 96 in version 1
//   then  inhibitions and fence times (StateOrdersLayout), from version 3
//   then  the directives (StateDirectivesLayout), from version 6
//   then  unsynced settings, resets and agreed disks (StateNotesLayout), from version 7
//   then  the node leases (StateLeasesLayout), from version 8
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <vector>

#include "agent/core/model/model.h"
#include "ccm/base/ids.h"
#include "ccm/wire/status_page.h"

namespace hapair::agent {

inline constexpr std::uint64_t kStateMagic = 0x3145544154535048;  // "HPSTATE1"
inline constexpr std::uint32_t kStateVersion = 8;
// Earlier versions are only read.
inline constexpr std::uint32_t kVersionWithoutNodeLeases = 7;
inline constexpr std::uint32_t kVersionWithoutNotes = 6;
inline constexpr std::uint32_t kVersionWithoutDirectives = 5;
// Version 1 lacks partner_boot. After an upgrade, a takeover needs a fence or a release until the partner is seen.
inline constexpr std::uint32_t kOldestStateVersion = 1;
inline constexpr std::uint32_t kFirstVersionWithOrders = 3;
inline constexpr std::uint32_t kFirstVersionWithLeases = 4;       // earlier versions read as having no leases
inline constexpr std::uint32_t kFirstVersionWithEarlierBoot = 5;  // earlier versions: set unless the pool is held

struct StateHeaderLayout {
  std::uint64_t magic;
  std::uint32_t version;
  std::uint32_t bytes;
  std::uint32_t crc;
  std::uint32_t pool_count;
  std::array<char, ccm::kNameBytes> pair;
  std::array<char, ccm::kNameBytes> node;
  std::array<std::uint8_t, 16> boot_id;
};
static_assert(sizeof(StateHeaderLayout) == 104);
static_assert(offsetof(StateHeaderLayout, bytes) == 12);
static_assert(offsetof(StateHeaderLayout, crc) == 16);
static_assert(offsetof(StateHeaderLayout, pair) == 24);
static_assert(offsetof(StateHeaderLayout, node) == 56);
static_assert(offsetof(StateHeaderLayout, boot_id) == 88);

struct StatePoolLayout {
  std::array<char, ccm::kNameBytes> pool;
  std::array<char, ccm::kNameBytes> owner;  // all zero: no owner yet
  std::uint64_t epoch;
  std::uint64_t claim;
  std::uint8_t released;        // 0 or 1
  std::uint8_t held;            // 0 or 1
  std::uint8_t leased;          // 0 or 1
  std::uint8_t earlier_boot;    // 0 or 1
  std::uint32_t lease_over_ms;  // this field, `armed` and `mailbox` are from leases of single pools; written as 0
  std::uint64_t armed;
  std::array<std::uint8_t, 16> partner_boot;  // all zero: not known
  std::uint64_t mailbox;
};
static_assert(sizeof(StatePoolLayout) == 120);
static_assert(offsetof(StatePoolLayout, mailbox) == 112);
inline constexpr std::size_t kPoolBytesOfVersion3 = offsetof(StatePoolLayout, mailbox);
static_assert(offsetof(StatePoolLayout, partner_boot) == 96);
inline constexpr std::size_t kPoolBytesOfVersion1 = offsetof(StatePoolLayout, partner_boot);
static_assert(offsetof(StatePoolLayout, epoch) == 64);
static_assert(offsetof(StatePoolLayout, claim) == 72);
static_assert(offsetof(StatePoolLayout, released) == 80);
static_assert(offsetof(StatePoolLayout, leased) == 82);
static_assert(offsetof(StatePoolLayout, earlier_boot) == 83);
static_assert(offsetof(StatePoolLayout, lease_over_ms) == 84);
static_assert(offsetof(StatePoolLayout, armed) == 88);

struct StateInhibitionLayout {
  std::int64_t since_ms;  // wall-clock times count from 1970
  std::int64_t until_ms;
  std::int64_t length_ms;  // 0: no end
  std::int64_t ends_ns;    // CLOCK_BOOTTIME, in the boot that the header names
  std::uint8_t on;         // 0 or 1
  std::uint8_t cause;      // 0 if `reason` implies it, as it does for earlier releases
  std::array<std::uint8_t, 6> zero;
  std::array<char, kByBytes> by;  // strings are padded with zeros
  std::array<char, kReasonBytes> reason;
};
static_assert(sizeof(StateInhibitionLayout) == 208);
static_assert(offsetof(StateInhibitionLayout, on) == 32);
static_assert(offsetof(StateInhibitionLayout, by) == 40);
static_assert(offsetof(StateInhibitionLayout, reason) == 88);

struct StateOrdersLayout {
  std::array<StateInhibitionLayout, kInhibited> inhibitions;
  std::uint32_t fence_count;
  std::uint32_t zero;
  std::array<std::int64_t, kFencesKept> fences_ms;
  std::array<std::int64_t, kFencesKept> fences_ns;  // CLOCK_BOOTTIME, in the boot that the header names
};
static_assert(sizeof(StateOrdersLayout) == 1096);
static_assert(offsetof(StateOrdersLayout, fence_count) == 832);
static_assert(offsetof(StateOrdersLayout, fences_ms) == 840);

struct StateDirectivesLayout {
  std::uint32_t own_standby;
  std::uint32_t partner_standby;
  std::array<std::uint32_t, ccm::kMaxPools> pools;  // in the order of the pool entries
  bool operator==(const StateDirectivesLayout&) const = default;
};
static_assert(sizeof(StateDirectivesLayout) == 72);

struct StatePoolNotesLayout {
  std::uint8_t unsynced;  // PoolDurable::unsynced
  std::uint8_t resets;    // this field and the next two hold the ResetRecord
  std::uint8_t served;
  std::uint8_t requested;
  std::uint16_t agreed_usage;
  bool operator==(const StatePoolNotesLayout&) const = default;
};
using StateNotesLayout = std::array<StatePoolNotesLayout, ccm::kMaxPools>;  // in the order of the pool entries
static_assert(sizeof(StateNotesLayout) == 96);

struct StateLeasesLayout {
  static constexpr std::uint32_t kSameRules = 1;  // always written, for a downgrade to 0.5.0
  static constexpr std::uint32_t kSignsTested = 2;
  static constexpr std::uint32_t kBound = 4;
  static constexpr std::uint32_t kArmed = 8;

  std::uint32_t flags;
  std::uint32_t in_sync;  // a bit for each pool entry that has an `in_sync_at`
  std::uint32_t bound_over_ms;
  std::uint32_t armed_over_ms;
  std::uint64_t bound_arbiter;
  std::uint64_t armed_arbiter;
  std::uint32_t bound_fed_ms;
  std::uint32_t armed_fed_ms;
  std::array<std::uint64_t, ccm::kMaxPools> in_sync_at;
  bool operator==(const StateLeasesLayout&) const = default;
};
static_assert(sizeof(StateLeasesLayout) == 168);
// If 0.5.0 needs only kSameRules and kSignsTested, it writes an earlier version. It adds them to this value, and stores
// that in the `mailbox` of the first pool entry.
inline constexpr std::uint64_t kFlagsInMailbox = 0x5052'4941'5000'0000;

struct StateIdentity {
  PairName pair;
  NodeName node;
};

// `state` may have at most kMaxPools pools.
std::vector<std::byte> encode_state(const StateIdentity& identity, const DurableState& state);
// The bytes are untrusted. The error is a phrase that says what is wrong with them.
std::expected<DurableState, std::string> decode_state(const StateIdentity& identity, std::span<const std::byte> bytes);
// True for what a lost or torn write leaves. False for a whole record, even of another node or a later release.
bool is_damaged_state(std::span<const std::byte> bytes);

}  // namespace hapair::agent
