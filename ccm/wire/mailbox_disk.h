// The mailbox disk: a small area of shared storage through which the nodes see each other without a network. Blocks
// have 4096 bytes, to suit both sector sizes. Fields are little-endian and of fixed width. The "lower" node is the one
// whose name sorts first.
//
//   block
//     0    the header (DiskHeaderLayout). Nothing is written unless it names this pair.
//     1    the lower node's newest heartbeat (BeatDatagramLayout) and notice (notice.h), then zeros
//     2    the same for the upper node
//     3    the lower node's slot for the leases of whole nodes (OwnershipSlotLayout); zero before 0.5.0
//     4    the same for the upper node
//     5    a random mark that `hapair apply` on the lower node writes for the upper node to read; otherwise zero
//     6    the same for the upper node
//     7    reserved, zero
//     8-   the lower node's ownership slots (OwnershipSlotLayout), one block per pool in configuration order
//     24-  the same for the upper node
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

inline constexpr std::uint64_t kDiskMagic = 0x314b534944504148;  // "HAPDISK1"
inline constexpr std::uint16_t kDiskVersion = 3;                 // version 1 had no ownership slots; 2 had no area ID
inline constexpr std::size_t kDiskBlockBytes = 4096;
inline constexpr std::size_t kFirstSlotBlock = 8;
inline constexpr std::size_t kNodeSlotPlace = kMaxPools;  // takes the place of a pool's index
inline constexpr std::size_t kDiskBlocks = kFirstSlotBlock + 2 * kMaxPools;
inline constexpr std::size_t kDiskBytes = kDiskBlocks * kDiskBlockBytes;
static_assert(kDiskBytes == std::size_t{160} * 1024, "as the operator is told");

struct DiskHeaderLayout {
  std::uint64_t magic;
  std::uint16_t version;
  std::uint16_t blocks;
  std::uint32_t block_bytes;
  std::array<char, kNameBytes> pair;
  std::array<char, kNameBytes> lower_node;  // the name that sorts first
  std::array<char, kNameBytes> upper_node;
  std::array<std::uint8_t, 16> id;  // random, chosen when the area was created
  std::uint32_t zero;
  std::uint32_t crc;  // CRC32C of all before it
};
static_assert(sizeof(DiskHeaderLayout) == 136);
static_assert(offsetof(DiskHeaderLayout, id) == 112);
static_assert(offsetof(DiskHeaderLayout, pair) == 16);
static_assert(offsetof(DiskHeaderLayout, lower_node) == 48);
static_assert(offsetof(DiskHeaderLayout, crc) == 132);

// Identifies an area, so that two nodes notice if they use different disks.
using DiskAreaId = std::array<std::uint8_t, 16>;

// The pair that an area belongs to.
struct DiskPair {
  PairName pair;
  NodeName node;
  NodeName partner;
};
enum class DiskError : std::uint8_t {
  blank,      // all zeros
  no_area,    // data that is not a mailbox area
  version,    // a newer version
  malformed,  // an area whose header is damaged
  foreign,    // an area that belongs to another pair
  older,      // version 1 or 2
};
std::string_view text_of(DiskError error);
// The option that `hapair mailbox init DEVICE` needs after this error; never one that overwrites another pair's area.
std::string_view init_option(DiskError error);

std::array<std::byte, kDiskBlockBytes> encode_disk_header(const DiskPair& of, const DiskAreaId& id);
// `block` is the disk's first block. It is untrusted.
std::expected<DiskAreaId, DiskError> check_disk_header(std::span<const std::byte> block, const DiskPair& expected);

// The block that holds the heartbeat of node `of`.
inline std::size_t beat_block(const NodeName& of, const NodeName& other) { return of.view() < other.view() ? 1 : 2; }
// The block of a node's ownership slot for a pool. `lower` is true if the node's name sorts first.
inline std::size_t slot_block(bool lower, std::size_t pool_place) {
  if (pool_place == kNodeSlotPlace) return lower ? 3 : 4;
  return kFirstSlotBlock + (lower ? 0 : kMaxPools) + pool_place;
}

}  // namespace hapair::ccm
