// The status page: the 4096 bytes of a node that its partner may read, at a fixed remote address.
//
// Fields are little-endian and of fixed width. A read can race with the writer. `sequence` (even when stable) and the
// CRC32C detect that, also if only the first part was reread. After the handshake, `page_mac` proves under the
// session's key that the partner wrote the page. Before the handshake, a page is unauthenticated. The MAC covers a
// digest of the rarely changing part, so that a heartbeat does not hash the whole page.
//
//   offset
//      0  magic, sequence, crc32c            the CRC covers all bytes from 16 on
//     16  layout_min, layout_max             the layouts that the writer can read and write
//     24  pair, node, incarnation, boot id, phase, handshake, nonce, beat, proof
//    240  8 client slots of 64 bytes         each registered client, its heartbeat and its progress
//         the rest changes rarely
//    752  hapaird's block, 64 + 16 * 64      pools, owners and epochs; ccmd only copies it
//   1840  the session's block (session_block.h)
//   2288  the answer to the partner's poison (poison.h)
//   2320  the extension of hapaird's block; zero before 0.5.0
//   3344  zero
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/names.h"
#include "ccm/wire/poison.h"
#include "ccm/wire/session_block.h"

namespace hapair::ccm {

inline constexpr std::size_t kPageBytes = 4096;
inline constexpr std::uint64_t kStatusMagic = 0x3154415453504148;  // "HAPSTAT1"
inline constexpr std::uint16_t kLayoutMin = 2;
inline constexpr std::uint16_t kLayoutMax = 2;
inline constexpr std::size_t kNameBytes = 32;  // zero-padded
inline constexpr std::size_t kMaxClients = 8;
inline constexpr std::size_t kMaxPools = 16;

// The remote addresses (IOVA) are constants, so the partner knows where to read without an exchange.
inline constexpr std::uint64_t kStatusAddress = 0x4841'0000'0000;
inline constexpr std::uint64_t kMailboxAddress = 0x4841'0001'0000;

struct ClientSlotLayout {
  std::array<char, 24> name;
  std::uint64_t beat;
  std::uint64_t life;  // random for each registration, so that a restart is visible
  std::uint32_t pace_us;
  std::uint8_t state;  // ClientState
  std::array<std::uint8_t, 3> zero;
  // The client's Progress (ccm/client); all zero if it reports none.
  std::uint64_t completed;
  std::uint32_t outstanding;
  std::uint32_t stall_limit_ms;
};
static_assert(sizeof(ClientSlotLayout) == 64);
static_assert(offsetof(ClientSlotLayout, beat) == 24);
static_assert(offsetof(ClientSlotLayout, pace_us) == 40);
static_assert(offsetof(ClientSlotLayout, state) == 44);
static_assert(offsetof(ClientSlotLayout, completed) == 48);
static_assert(offsetof(ClientSlotLayout, outstanding) == 56);
static_assert(offsetof(ClientSlotLayout, stall_limit_ms) == 60);

// agent/core defines these values. ccmd neither reads nor checks them.
struct PoolEntryLayout {
  std::array<char, kNameBytes> name;
  std::uint64_t epoch;
  std::uint64_t claim_epoch;  // 0: this node claims nothing
  // Network faults that keep storage clients from reaching the pool on this node. Valid if `flags` says so.
  std::uint8_t links_down;
  std::uint8_t targets_lost;
  std::uint16_t digest;  // a hash of the pool's configuration
  std::uint8_t owner;    // 0 not known, 1 the node that publishes this, 2 its partner
  std::uint8_t state;
  std::uint8_t request;
  std::uint8_t flags;
  // `node_word`, `directive` and `digest` are valid if AgentBlockLayout::flags says so. `node_word` holds data about
  // the publishing node rather than the pool, so it is also used in entries beyond pool_count.
  std::uint32_t node_word;
  std::uint32_t directive;
};
static_assert(sizeof(PoolEntryLayout) == 64);
static_assert(offsetof(PoolEntryLayout, epoch) == 32);
static_assert(offsetof(PoolEntryLayout, claim_epoch) == 40);
static_assert(offsetof(PoolEntryLayout, links_down) == 48);
static_assert(offsetof(PoolEntryLayout, owner) == 52);
static_assert(offsetof(PoolEntryLayout, directive) == 60);

struct AgentBlockLayout {
  std::uint64_t serial;              // rises with every publication; 0: hapaird has published nothing yet
  std::uint64_t agent_life;          // random for each run of hapaird
  std::uint64_t shared_config_hash;  // a hash of the settings that both nodes must share
  std::uint16_t pool_count;
  std::uint8_t node_state;
  std::uint8_t flags;
  std::uint32_t maintenance_left_s;  // the remaining time of maintenance, rounded up; 0: unlimited
  std::uint64_t saw_partner_serial;  // the partner's `serial` that this publication has taken into account
  std::uint64_t saw_partner_life;    // the run of the partner's hapaird whose publications are accepted; 0: none
  std::uint64_t lease_over_ms;  // the time from a decided claim until the publisher's lease has expired; 0: no leases
  std::uint64_t mailbox;        // identifies the mailbox disks of the publisher's leases; 0: none
  std::array<PoolEntryLayout, kMaxPools> pools;
};
static_assert(sizeof(AgentBlockLayout) == 64 + kMaxPools * 64);
static_assert(offsetof(AgentBlockLayout, pool_count) == 24);
static_assert(offsetof(AgentBlockLayout, saw_partner_serial) == 32);
static_assert(offsetof(AgentBlockLayout, lease_over_ms) == 48);
static_assert(offsetof(AgentBlockLayout, pools) == 64);

// More of hapaird's status, always from the same publication as its block. agent/core defines and versions the content.
// All zero from a partner before 0.5.0, which is then refused.
struct AgentExtensionLayout {
  std::array<std::uint64_t, 128> words;
  bool operator==(const AgentExtensionLayout&) const = default;
};

struct StatusPageLayout {
  std::uint64_t magic;
  std::uint32_t sequence;
  std::uint32_t crc;
  std::uint16_t layout_min;
  std::uint16_t layout_max;
  std::uint32_t page_bytes;
  std::array<char, kNameBytes> pair;
  std::array<char, kNameBytes> node;
  std::uint64_t incarnation;
  std::array<std::uint8_t, 16> boot_id;
  std::uint8_t phase;      // BootPhase
  std::uint8_t handshake;  // HandshakeState
  std::uint8_t trouble;    // bits: kTroubleNoKey and so on
  std::uint8_t zero_a;
  std::uint32_t pace_us;         // ccmd's heartbeat interval
  std::uint64_t phase_since_ms;  // how long the node has been in this phase
  Nonce nonce;
  std::uint64_t ccm_beat;
  std::uint64_t proof_for_incarnation;  // the incarnation whose nonce `proof` covers; 0: none
  Mac proof;
  // The session key's MAC of bytes 16 to 751 (with this field zero) and the digest of the rest; zero without a session.
  ShortMac page_mac;
  std::array<std::uint8_t, 16> zero_b;
  std::array<ClientSlotLayout, kMaxClients> clients;
  AgentBlockLayout agent;
  SessionBlockLayout session;
  PoisonAnswerLayout poison;
  AgentExtensionLayout extension;
  std::array<std::uint8_t, kPageBytes - 3344> zero_c;
};
static_assert(sizeof(StatusPageLayout) == kPageBytes);
static_assert(offsetof(StatusPageLayout, layout_min) == 16);
static_assert(offsetof(StatusPageLayout, pair) == 24);
static_assert(offsetof(StatusPageLayout, incarnation) == 88);
static_assert(offsetof(StatusPageLayout, boot_id) == 96);
static_assert(offsetof(StatusPageLayout, phase) == 112);
static_assert(offsetof(StatusPageLayout, trouble) == 114);
static_assert(offsetof(StatusPageLayout, phase_since_ms) == 120);
static_assert(offsetof(StatusPageLayout, nonce) == 128);
static_assert(offsetof(StatusPageLayout, ccm_beat) == 160);
static_assert(offsetof(StatusPageLayout, proof_for_incarnation) == 168);
static_assert(offsetof(StatusPageLayout, proof) == 176);
static_assert(offsetof(StatusPageLayout, page_mac) == 208);
static_assert(offsetof(StatusPageLayout, clients) == 240);
static_assert(offsetof(StatusPageLayout, agent) == 752);
static_assert(offsetof(StatusPageLayout, session) == 1840);
static_assert(offsetof(StatusPageLayout, poison) == 2288);
static_assert(offsetof(StatusPageLayout, extension) == 2320);

inline constexpr std::size_t kStillFrom = offsetof(StatusPageLayout, agent);
inline constexpr std::size_t kStillBytes = kPageBytes - kStillFrom;

// Caches the digest of the rarely changing part of a page.
class StillDigest {
 public:
  const Digest& of(std::span<const std::byte, kPageBytes> page);

 private:
  std::array<std::byte, kStillBytes> bytes_{};
  std::optional<Digest> digest_;
};

// A parsed client slot.
struct ClientView {
  std::string name;
  std::uint64_t beat = 0;
  std::uint64_t life = 0;
  Duration pace{};
  ClientState state = ClientState::none;
  std::uint64_t completed = 0;
  std::uint32_t outstanding = 0;
  Duration stall_limit{};  // zero if the client does not report its progress
};

enum class PageError : std::uint8_t {
  torn,           // odd sequence or a CRC that does not match: read again
  not_a_page,     // no magic: nothing was published there yet, or it is not hapair's
  no_layout,      // a hapair page, but no layout version in common
  malformed,      // intact, but a field has an undefined value
  not_authentic,  // valid, but without the current session's MAC
};
std::string_view text_of(PageError error);

// The part of a page that ccmd needs at every read. All fields are validated as for StatusView, but nothing is
// allocated.
struct StatusHead {
  PairName pair;
  NodeName node;
  Incarnation incarnation;
  BootId boot_id;
  BootPhase phase = BootPhase::unknown;
  Duration phase_since{};
  std::uint8_t trouble = 0;
  HandshakeState handshake = HandshakeState::searching;
  Duration pace{};
  Nonce nonce{};
  std::uint64_t ccm_beat = 0;
  Incarnation proof_for;
  Mac proof{};
};
// The whole page, for hapaird.
struct StatusView : StatusHead {
  std::vector<ClientView> clients;   // every client slot that is not free
  AgentBlockLayout agent{};          // unvalidated; agent/core checks it
  AgentExtensionLayout extension{};  // the same
};

// True if magic, sequence and CRC show a consistent read.
bool page_is_whole(std::span<const std::byte, kPageBytes> bytes);

std::expected<StatusHead, PageError> parse_status_head(std::span<const std::byte> bytes);

// Validates an untrusted page of kPageBytes: magic, sequence, CRC and every field.
std::expected<StatusView, PageError> parse_status_page(std::span<const std::byte> bytes);

// True if the page has the MAC of `key`. `still` is the digest cache for that source of pages.
bool page_is_authentic(std::span<const std::byte> bytes, StillDigest& still, const Key& key);

// The layouts that an unreadable page (PageError::no_layout) offers, for the message to the operator.
struct LayoutRange {
  std::uint16_t min = 0;
  std::uint16_t max = 0;
};
LayoutRange layouts_of(std::span<const std::byte> bytes);

// Writes this node's page to shared memory, so that a reader can always detect a torn read. One writer; does not
// allocate.
class StatusPublisher {
 public:
  // `memory` is kPageBytes long, outlives this object and is zero or an earlier page of this node.
  explicit StatusPublisher(std::span<std::byte> memory);
  StatusPageLayout& draft() { return draft_; }
  // Publishes the draft with its CRC, its sequence and, given a `session`, its MAC. The caller advances the heartbeat.
  void publish(const std::optional<Key>& session);
  // Zeroes the page.
  void withdraw();

 private:
  std::span<std::byte> memory_;
  StatusPageLayout draft_{};
  StillDigest still_;
  std::uint32_t sequence_ = 0;
};

template <std::size_t N>
void put_name(std::array<char, N>& field, std::string_view name) {
  field.fill('\0');
  const std::size_t n = name.size() < N ? name.size() : N - 1;
  for (std::size_t i = 0; i < n; ++i) field[i] = name[i];
}

// The text up to the first zero byte; a field without one is all text.
template <std::size_t N>
std::string_view name_in(const std::array<char, N>& field) {
  std::size_t n = 0;
  while (n < N && field[n] != '\0') ++n;
  return {field.data(), n};
}

}  // namespace hapair::ccm
