// A notice is hapaird's published block (AgentBlockLayout), written to a mailbox disk together with the heartbeat. It
// lets a planned move work without any network.
//
//   offset in the node's block
//      0  the heartbeat (BeatDatagramLayout)
//    512  the notice (NoticeLayout)
//   2048  its extension (NoticeExtensionLayout), if the notice says so
//
// The MAC uses a key derived from the pair's, and also covers the heartbeat. So the heartbeat proves the notice's
// sender, incarnation and freshness (ccm/network/beat_exchange.h), and a notice from a different write is rejected. The
// notice may be older than the last status page; agent/core/partner/partner_blocks.h picks the newer.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/mailbox_disk.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

inline constexpr std::uint64_t kNoticeMagic = 0x3145544f4e504148;  // "HAPNOTE1"
inline constexpr std::uint16_t kNoticeVersion = 1;
inline constexpr std::size_t kNoticeAt = 512;

struct NoticeLayout {
  std::uint64_t magic;
  std::uint16_t version;
  std::uint8_t extended;  // 1: an extension follows; earlier releases ignore both
  std::array<std::uint8_t, 5> zero;
  std::uint64_t incarnation;  // `incarnation` and `sequence` must equal the heartbeat's
  std::uint64_t sequence;
  AgentBlockLayout agent;
  ShortMac mac;       // over the heartbeat and the fields above
  std::uint32_t crc;  // CRC32C of the fields above; it distinguishes a torn write from a forgery
  std::uint32_t zero_b;
};
static_assert(sizeof(NoticeLayout) == 1144);
static_assert(offsetof(NoticeLayout, version) == 8);
static_assert(offsetof(NoticeLayout, incarnation) == 16);
static_assert(offsetof(NoticeLayout, sequence) == 24);
static_assert(offsetof(NoticeLayout, agent) == 32);
static_assert(offsetof(NoticeLayout, mac) == 1120);
static_assert(offsetof(NoticeLayout, crc) == 1136);
static_assert(kBeatBytes <= kNoticeAt && kNoticeAt + sizeof(NoticeLayout) <= kDiskBlockBytes);

inline constexpr std::size_t kNoticeExtensionAt = 2048;

struct NoticeExtensionLayout {
  AgentExtensionLayout extension;
  ShortMac mac;       // over the notice's MAC and the extension
  std::uint32_t crc;  // CRC32C of the same
  std::uint32_t zero;
};
static_assert(sizeof(NoticeExtensionLayout) == 1048);
static_assert(kNoticeAt + sizeof(NoticeLayout) <= kNoticeExtensionAt);

// Why the notice beside an accepted heartbeat was rejected.
enum class NoticeRefusal : std::uint8_t {
  malformed,  // neither a notice nor all zeros
  version,    // an unsupported version
  torn,       // partly written, or from a different write than the heartbeat
  forged,     // intact, but the MAC is wrong
};
inline constexpr std::size_t kNoticeRefusals = 4;
std::string_view text_of(NoticeRefusal refusal);
// A torn read is normal when both nodes access the block at once. The next heartbeat repairs it.
constexpr bool nobodys_fault(NoticeRefusal refusal) { return refusal == NoticeRefusal::torn; }

using DiskBlock = std::array<std::byte, kDiskBlockBytes>;

// Derives the key for notices.
Key notice_key(const Key& pair_key);

// Fills `block` with the encoded `beat` and the notice. Does not allocate.
void encode_notice(DiskBlock& block, std::span<const std::byte, kBeatBytes> beat, const AgentBlockLayout& agent,
                   const Key& key, const AgentExtensionLayout& extension = {});
struct Notice {
  bool there = false;  // false: all zeros, from a ccmd that writes no notices
  AgentBlockLayout agent{};
  AgentExtensionLayout extension{};
};
// The content of a block that open_notice() has accepted.
Notice notice_in(std::span<const std::byte, kDiskBlockBytes> block);
// `beat` is the accepted heartbeat from the same block. The input is untrusted, and the caller must validate hapaird's
// block.
std::expected<Notice, NoticeRefusal> open_notice(std::span<const std::byte> block, const BeatView& beat,
                                                 const Key& key);

}  // namespace hapair::ccm
