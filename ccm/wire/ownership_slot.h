// One node's Disk Paxos block (Gafni and Lamport, 2002) for one pool on one mailbox disk. Its 216 bytes start the
// slot's block (mailbox_disk.h), so a write is atomic with either sector size. Fields are little-endian and of fixed
// width. The MAC covers everything before it, under a key derived from the pair's.
//
// Ownership is a sequence of Paxos instances, numbered from 1. Each decides one value: an owner and an epoch.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/mailbox_disk.h"

namespace hapair::ccm {

inline constexpr std::uint64_t kSlotMagic = 0x31544f4c53504148;  // "HAPSLOT1"
inline constexpr std::uint16_t kSlotVersion = 1;
inline constexpr std::size_t kSlotBytes = 216;
inline constexpr std::size_t kMaxOwnershipDisks = 3;

// The lower node's name sorts first. The values are disk format.
enum class PairSide : std::uint8_t { none = 0, lower = 1, upper = 2 };
inline constexpr PairSide other(PairSide side) {
  switch (side) {
    case PairSide::lower:
      return PairSide::upper;
    case PairSide::upper:
      return PairSide::lower;
    case PairSide::none:
      break;
  }
  return PairSide::none;
}
inline PairSide side_of(const NodeName& node, const NodeName& partner) {
  return node.view() < partner.view() ? PairSide::lower : PairSide::upper;
}

struct OwnershipSlotLayout {
  std::uint64_t magic;
  std::uint16_t version;
  std::uint8_t side;   // PairSide of the writer
  std::uint8_t pool;   // the pool's index in the configuration
  std::uint8_t disk;   // this disk's index among the voting disks
  std::uint8_t disks;  // the number of voting disks
  std::uint8_t founded;
  std::uint8_t zero;
  std::array<char, kNameBytes> pair;
  std::array<char, kNameBytes> node;
  std::array<char, kNameBytes> pool_name;
  std::uint64_t run_id;
  std::uint64_t sequence;
  std::uint64_t instance;
  std::uint64_t ballot;
  std::uint64_t voted_in;
  std::uint64_t vote_epoch;
  std::uint64_t decided_instance;
  std::uint64_t decided_epoch;
  std::uint8_t vote_owner;     // PairSide
  std::uint8_t decided_owner;  // PairSide
  std::array<std::uint8_t, 6> more_zeros;
  Mac mac;
};
static_assert(sizeof(OwnershipSlotLayout) == kSlotBytes);
static_assert(kSlotBytes <= 512, "a slot is within the smallest sector");
static_assert(offsetof(OwnershipSlotLayout, pair) == 16);
static_assert(offsetof(OwnershipSlotLayout, pool_name) == 80);
static_assert(offsetof(OwnershipSlotLayout, run_id) == 112);
static_assert(offsetof(OwnershipSlotLayout, instance) == 128);
static_assert(offsetof(OwnershipSlotLayout, voted_in) == 144);
static_assert(offsetof(OwnershipSlotLayout, decided_instance) == 160);
static_assert(offsetof(OwnershipSlotLayout, vote_owner) == 176);
static_assert(offsetof(OwnershipSlotLayout, mac) == 184);

struct OwnershipValue {
  Epoch epoch;
  PairSide owner = PairSide::none;
  bool operator==(const OwnershipValue&) const = default;
};
// The value that an instance decided. Instance 0 means that none has been decided.
struct OwnershipDecision {
  std::uint64_t instance = 0;
  OwnershipValue value;
  bool operator==(const OwnershipDecision&) const = default;
};
// A decoded slot. The names from the Disk Paxos paper are in parentheses.
struct OwnershipSlot {
  std::uint64_t run_id = 0;     // identifies one run of the writer; random, never 0
  std::uint64_t sequence = 0;   // counts the writes of that run, from 1
  bool founded = false;         // the writer has a slot on every disk; until then it starts no ballot
  std::uint64_t instance = 0;   // the Paxos instance of `ballot` and `vote`: the last decided one or the next
  std::uint64_t ballot = 0;     // (mbal) the writer's highest ballot; odd for the lower node, even for the upper
  std::uint64_t voted_in = 0;   // (bal) the ballot of `vote`; 0: no vote in this instance
  OwnershipValue vote{};        // (inp)
  OwnershipDecision decided{};  // the last decision that the writer knows
  bool operator==(const OwnershipSlot&) const = default;
};

// Identifies a slot on a disk.
struct SlotPlace {
  DiskPair of;  // the names of the pair, this node and its partner
  PairSide writer = PairSide::none;
  PoolName pool;
  std::uint8_t pool_place = 0;
  std::uint8_t disk = 0;
  std::uint8_t disks = 0;
  // The slot's block on the disk.
  [[nodiscard]] std::size_t block() const { return slot_block(writer == PairSide::lower, pool_place); }
};

enum class SlotError : std::uint8_t {
  blank,         // all zeros: never written
  garbage,       // not a slot, or torn
  version,       // an unsupported version
  foreign_pair,  // written by another pair
  foreign_node,  // written by the wrong node
  foreign_pool,  // written for another pool: the nodes list their pools in different orders
  misplaced,     // written for another disk, pool index or number of disks
  forged,        // the MAC is wrong
  malformed,     // authentic, but inconsistent
};
std::string_view text_of(SlotError error);

// Derives the key for slots.
Key slot_key(const Key& pair_key);

std::array<std::byte, kSlotBytes> encode_slot(const OwnershipSlot& slot, const SlotPlace& place, const Key& key);
// `block` is the slot's whole block. It is untrusted.
std::expected<OwnershipSlot, SlotError> decode_slot(std::span<const std::byte> block, const SlotPlace& place,
                                                    const Key& key);
// As above, but reports an authentic slot as blank if its pool is not in `pools`. That pool was removed from the
// configuration, and the next pool at this position reuses the slot.
std::expected<OwnershipSlot, SlotError> decode_slot(std::span<const std::byte> block, const SlotPlace& place,
                                                    const Key& key, std::span<const PoolName> pools);

}  // namespace hapair::ccm
