// The heartbeat datagram on an IP network. It carries the sender's boot phase, the state of its daemons, and the last
// heartbeat that it received. 176 bytes, little-endian, fixed width. The MAC covers everything before it, under a key
// derived from the pair's. ccm/network decides which heartbeats are accepted.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string_view>

#include "ccm/base/ids.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/names.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

inline constexpr std::uint64_t kBeatMagic = 0x3154414542504148;  // "HAPBEAT1"
inline constexpr std::uint16_t kBeatVersion = 1;
inline constexpr std::size_t kBeatBytes = 176;
inline constexpr std::size_t kMaxNetworks = 4;

struct BeatDatagramLayout {
  std::uint64_t magic;
  std::uint16_t version;
  std::uint8_t network;      // the network's index in the configuration
  std::uint8_t phase;        // BootPhase
  std::uint8_t agent_state;  // ClientState of hapaird
  std::array<std::uint8_t, 3> zero;
  std::array<char, kNameBytes> pair;
  std::array<char, kNameBytes> sender;
  std::uint64_t incarnation;
  std::array<std::uint8_t, 16> boot_id;
  std::uint64_t sequence;           // from 1 in each incarnation, on each network
  std::uint64_t heard_incarnation;  // the receiver's incarnation as the sender last saw it; 0: none yet
  std::uint64_t heard_sequence;     // the newest sequence number that the sender received from that incarnation
  std::uint64_t held_us;            // the time since the sender received that heartbeat, by its own clock
  std::uint64_t ccm_beat;
  std::uint64_t agent_beat;
  std::uint64_t agent_life;
  ShortMac mac;
};
static_assert(sizeof(BeatDatagramLayout) == kBeatBytes);
static_assert(offsetof(BeatDatagramLayout, pair) == 16);
static_assert(offsetof(BeatDatagramLayout, incarnation) == 80);
static_assert(offsetof(BeatDatagramLayout, sequence) == 104);
static_assert(offsetof(BeatDatagramLayout, heard_incarnation) == 112);
static_assert(offsetof(BeatDatagramLayout, held_us) == 128);
static_assert(offsetof(BeatDatagramLayout, ccm_beat) == 136);
static_assert(offsetof(BeatDatagramLayout, mac) == 160);

// What a heartbeat reports about its sender.
struct BeatNews {
  BootPhase phase = BootPhase::unknown;
  ClientState agent_state = ClientState::none;
  std::uint64_t ccm_beat = 0;
  std::uint64_t agent_beat = 0;
  std::uint64_t agent_life = 0;
};

struct BeatView {
  PairName pair;
  NodeName sender;
  std::uint8_t network = 0;
  Incarnation incarnation;
  BootId boot_id;
  std::uint64_t sequence = 0;
  Incarnation heard_incarnation;
  std::uint64_t heard_sequence = 0;
  Duration held{};
  BeatNews news;
};

enum class BeatError : std::uint8_t {
  truncated,   // the magic matches, but the length does not
  not_a_beat,  // no magic
  version,     // an unsupported version
  malformed,   // a field has a value that no version defines
};
std::string_view text_of(BeatError error);

// Why a datagram was rejected (ccm/network).
enum class BeatRefusal : std::uint8_t {
  malformed,    // not a heartbeat
  version,      // an unsupported version
  foreign,      // from another pair or node, or this node's own, reflected
  forged,       // the names match, but the MAC is wrong
  misdirected,  // sent on a different network: the nodes list their networks in different orders
  replayed,     // seen before, or from an earlier incarnation of the partner
  reordered,    // authentic, but older than one that was accepted
  unanswered,   // authentic, but it does not acknowledge this incarnation: a first heartbeat, or a replay
  late,         // delayed too long, or it acknowledges a heartbeat that this node never sent
  truncated,    // the magic matches, but the length does not
};
inline constexpr std::size_t kBeatRefusals = 10;
std::string_view text_of(BeatRefusal refusal);
// True for refusals that are normal on any UDP network. They are counted, but not logged.
constexpr bool nobodys_fault(BeatRefusal refusal) {
  return refusal == BeatRefusal::reordered || refusal == BeatRefusal::unanswered;
}

// Derives the key for heartbeats.
Key beat_key(const Key& pair_key);

std::array<std::byte, kBeatBytes> encode_beat(const BeatView& beat, const Key& key);
// Validates untrusted input, but does not authenticate it.
std::expected<BeatView, BeatError> parse_beat(std::span<const std::byte> bytes);
bool beat_is_authentic(std::span<const std::byte> bytes, const Key& key);

}  // namespace hapair::ccm
