// The memory that ccmd shares with its clients: a ring of observations of the partner, which all clients read, and one
// block that each client writes. The layouts are fixed. A client with another protocol version is refused at
// registration.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>

#include "ccm/base/time.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/notice.h"
#include "ccm/wire/pair_view.h"
#include "ccm/wire/poison.h"
#include "ccm/wire/status_page.h"
#include "ccm/wire/watchdog_layout.h"

namespace hapair::ccm {

inline constexpr std::uint32_t kClientProtocol = 10;
inline constexpr std::size_t kMaxRails = 4;
inline constexpr std::size_t kObservationSlots =
    128;  // with a 10 ms interval and two rails, a client may lag by 640 ms

enum class ObservationKind : std::uint32_t {
  page = 1,        // the partner's page was read intact
  pending = 2,     // a read is posted and not answered yet; `age_ns` says for how long
  failed = 3,      // the last operation or the attempt to connect failed with `error`
  unreadable = 4,  // data arrived, but it is not a valid page (`page_error`)
  beat = 5,        // a heartbeat was accepted on network `channel`; `page` begins with its datagram
  notice = 6,      // the heartbeat just reported came with a valid notice; `page` is the disk block
  written = 7,  // the partner wrote a heartbeat into this node's memory, over a rail on which its page cannot be read
};

struct ObservationLayout {
  std::uint64_t serial;  // from 1; the slot is `serial % kObservationSlots`; 0 while the slot is being written
  std::int64_t when_ns;  // CLOCK_BOOTTIME of the observation; for a heartbeat, of its arrival
  // When the read was posted. For a heartbeat or notice, when this node sent the heartbeat that it acknowledges. Either
  // way, the content is newer than this time.
  std::int64_t posted_ns;
  std::uint64_t round_trip_ns;
  std::uint64_t age_ns;
  std::uint32_t channel;  // the rail's number, or for a heartbeat the network's
  std::uint32_t kind;     // ObservationKind
  std::uint8_t error;     // FabricError
  std::uint8_t page_error;
  std::uint8_t handshake;  // this node's HandshakeState
  std::uint8_t proof;      // PageProof
  std::uint32_t late_us;   // how late ccmd's own loop ran
  std::array<std::uint8_t, kPageBytes> page;
};
static_assert(sizeof(ObservationLayout) == 56 + kPageBytes);
static_assert(std::is_trivially_copyable_v<ObservationLayout>);

// The status of one rail. Round trips are one-sided reads of the partner's page. Counters start with ccmd.
struct RailSelfLayout {
  std::array<char, kNameBytes> name;
  std::array<char, 8> fabric;
  std::array<char, kNameBytes> device;  // an RDMA device, address or folder; may be truncated
  std::uint8_t handshake;               // HandshakeState
  std::uint8_t last_error;              // FabricError; none while operations succeed
  std::uint16_t zero_a;
  std::uint32_t zero_b;
  std::int64_t since_ns;          // CLOCK_BOOTTIME of the last change of the handshake state
  std::uint64_t connected_in_us;  // how long the last handshake took, from first contact; 0: none has completed
  std::uint64_t sessions;         // the number of completed handshakes
  std::uint64_t reads;
  std::uint64_t writes;
  std::uint64_t errors;
  std::uint64_t round_trip_ns;  // of the last successful read; all round trips are 0 until one is measured
  std::uint64_t round_trip_min_ns;
  std::uint64_t round_trip_mean_ns;  // moving average with a weight of 1/16
  std::uint64_t round_trip_max_ns;
  // Connections that were rejected, or closed for a protocol violation.
  std::uint64_t turned_away;        // by the early channel's listener
  std::uint64_t ports_turned_away;  // by the ports' listener
  std::uint64_t unanswered;         // reads without an answer within the deadline
  std::uint64_t mean_arrival_ns;    // moving average of the time between pages
  // Heartbeats that the partner wrote into this node's memory, and when the last was seen (CLOCK_BOOTTIME).
  std::uint64_t written_here;
  std::int64_t written_here_at_ns;
};
static_assert(sizeof(RailSelfLayout) == 208);
// True if the partner's heartbeats arrive over this rail but its page cannot be read.
bool is_one_way(const RailSelfLayout& rail, Instant now);

// The status of one heartbeat network or mailbox disk. Counters start with ccmd.
struct NetworkSelfLayout {
  std::array<char, kNameBytes> name;
  std::array<char, 48> address;  // this node's address, or the disk's device; may be truncated
  std::uint8_t is_disk;
  std::uint8_t disk_error;  // DiskError + 1 if the disk is not this pair's
  std::array<std::uint8_t, 6> zero;
  std::uint32_t pace_us;
  std::int32_t send_errno;  // of the last heartbeat; 0: it was sent
  std::uint64_t sent;
  std::uint64_t send_failed;
  std::uint64_t heard;
  std::uint64_t lost;
  std::array<std::uint64_t, kBeatRefusals> refused;  // by BeatRefusal
  std::uint64_t round_trip_ns;                       // all round trips are 0 until one is measured
  std::uint64_t round_trip_min_ns;
  std::uint64_t round_trip_mean_ns;
  std::uint64_t round_trip_max_ns;
  std::uint64_t mean_arrival_ns;  // moving average of the time between accepted heartbeats
  std::int64_t heard_at_ns;       // CLOCK_BOOTTIME of the last accepted heartbeat; 0: never
  std::int64_t reached_at_ns;     // when the newest heartbeat that the partner acknowledged was sent; 0: none
  std::array<char, kNameBytes> foreign_pair;  // the names in the last heartbeat from an unknown peer
  std::array<char, kNameBytes> foreign_node;
  std::uint64_t notices;                                       // accepted notices; disks only
  std::array<std::uint64_t, kNoticeRefusals> notices_refused;  // by NoticeRefusal
};
static_assert(sizeof(NetworkSelfLayout) == 368);
enum class NetworkState : std::uint8_t {
  silent,   // no heartbeat was accepted for 500 ms or ten intervals, whichever is longer
  beats,    // heartbeats arrive in both directions
  one_way,  // heartbeats arrive, but the partner has not acknowledged any for that long
  unsent,   // sending fails
};
std::string_view text_of(NetworkState state);
NetworkState state_of(const NetworkSelfLayout& network, Instant now);

// The status of one client's port. Counters start at the client's registration.
struct PortSelfLayout {
  std::array<char, 24> client;
  std::uint8_t index;
  std::uint8_t state;  // PortStanding::State
  std::uint8_t rail;   // if ready: the rail of the outbound connection
  std::uint8_t rights;
  std::uint8_t protection;  // if ready: the weaker PortProtection of its two connections
  std::array<std::uint8_t, 3> zero;
  std::uint64_t memory_bytes;
  std::uint64_t operations;
  std::uint64_t failed;
  std::uint64_t refused;
  std::uint64_t bytes;
  std::uint64_t messages;  // received
};
static_assert(sizeof(PortSelfLayout) == 80);

// ccmd's own status, in the ring's header.
struct CcmSelfLayout {
  std::uint64_t incarnation;
  std::uint64_t beat;
  std::array<std::uint8_t, 16> boot_id;
  std::uint8_t phase;      // BootPhase
  std::uint8_t handshake;  // HandshakeState of the best rail
  std::uint8_t rail_count;
  std::uint8_t network_count;
  std::uint32_t pace_us;
  // Counts of rejected input on all rails, by kind.
  std::uint64_t refused_key;                  // a record or page whose MAC is not the pair's
  std::uint64_t refused_identity;             // another pair or node name
  std::uint64_t refused_layout;               // no layout in common
  std::uint64_t refused_stale;                // a record for an older nonce or incarnation
  std::uint64_t refused_malformed;            // garbage
  std::array<char, kNameBytes> refused_pair;  // the names of the last rejected peer
  std::array<char, kNameBytes> refused_node;
  std::uint16_t refused_layout_min;
  std::uint16_t refused_layout_max;
  std::uint32_t trouble;  // kTroubleNoKey and the other bits in names.h
  std::array<RailSelfLayout, kMaxRails> rails;
  std::uint8_t session;  // SessionState
  std::uint8_t port_count;
  std::uint16_t protocol;  // the protocol version negotiated with the partner
  // CPU use of the heartbeat thread: its share of one core over the last seconds (0: not known yet), and its total.
  std::uint32_t beat_cost_ppm;
  std::uint64_t beat_cost_ns;
  std::array<char, 24> partner_software;
  std::array<PortSelfLayout, kMaxPorts> ports;
  std::array<NetworkSelfLayout, kMaxNetworks> networks;
  std::array<ClientSlotLayout, kMaxClients> clients;  // as the partner reads them; free slots are all zero
  WatchdogSelfLayout watchdog;
  PoisonSelfLayout poison;
};
static_assert(sizeof(CcmSelfLayout) == 192 + kMaxRails * sizeof(RailSelfLayout) + kMaxPorts * sizeof(PortSelfLayout) +
                                           kMaxNetworks * sizeof(NetworkSelfLayout) +
                                           kMaxClients * sizeof(ClientSlotLayout) + sizeof(WatchdogSelfLayout) +
                                           sizeof(PoisonSelfLayout));
static_assert(offsetof(CcmSelfLayout, poison) == sizeof(CcmSelfLayout) - sizeof(PoisonSelfLayout));

struct ObservationRing {
  std::uint64_t magic;    // kRingMagic
  std::uint64_t written;  // the serial of the newest observation
  std::uint32_t self_sequence;
  std::uint32_t zero;
  CcmSelfLayout self;
  std::array<ObservationLayout, kObservationSlots> slots;
};
inline constexpr std::uint64_t kRingMagic = 0x31474e4952504148;  // "HAPRING1"

// One client's block. ccmd writes only fed_until_taken_ns. It reads the rest at each heartbeat and copies it into the
// status page, except for the watchdog and poison fields.
struct ClientBlock {
  std::uint64_t magic;  // kClientBlockMagic
  std::uint64_t beat;
  // The client's I/O progress (Progress in ccm/client).
  std::uint64_t completed;
  std::uint32_t outstanding;
  std::uint32_t stall_limit_ms;
  std::uint32_t agent_sequence;  // odd while `agent` changes
  std::uint32_t refused_config;  // not 0: hapaird refused its configuration file
  std::int64_t fed_until_ns;     // the client's watchdog deadline (watchdog_layout.h)
  // Written by ccmd: the watchdog deadline in effect, which survives a restart; kSaysNothing if there is none yet.
  std::int64_t fed_until_taken_ns;
  // Only hapaird (kAgentClientName) uses the remaining fields.
  std::uint64_t poison_asked;    // a new number for each poison request (see kPoisonResets); 0: none
  std::uint64_t poison_stopped;  // PoisonSelfLayout::number of the last order that hapaird has obeyed
  std::uint64_t poison_cannot;   // the number of the last order that hapaird cannot obey
  AgentBlockLayout agent;
  AgentExtensionLayout extension;  // also under agent_sequence. The block of a ccmd before 0.5.0 ends before it.
  std::uint32_t view_sequence;
  std::uint32_t zero;
  AgentViewLayout view;
};
static_assert(offsetof(ClientBlock, agent_sequence) == 32);
static_assert(offsetof(ClientBlock, fed_until_ns) == 40);
static_assert(offsetof(ClientBlock, fed_until_taken_ns) == 48);
static_assert(offsetof(ClientBlock, poison_asked) == 56);
static_assert(offsetof(ClientBlock, agent) == 80);
// ClientBlock::agent and ClientBlock::extension, which are written and read together.
struct AgentStatusLayout {
  AgentBlockLayout agent;
  AgentExtensionLayout extension;
};
static_assert(offsetof(ClientBlock, view_sequence) == offsetof(ClientBlock, agent) + sizeof(AgentStatusLayout));
inline AgentStatusLayout& agent_status(ClientBlock& block) { return reinterpret_cast<AgentStatusLayout&>(block.agent); }
inline constexpr std::uint64_t kClientBlockMagic = 0x314b4c4250414820;  // "HAPBLK1"
inline constexpr std::string_view kAgentClientName = "hapaird";

// A sequence lock in shared memory, with one writer and readers that retry. Words are copied atomically to avoid a data
// race.
template <class T>
void sequence_write(std::uint32_t& sequence_word, T& shared, const T& value) {
  static_assert(std::is_trivially_copyable_v<T> && sizeof(T) % sizeof(std::uint64_t) == 0);
  std::atomic_ref<std::uint32_t> sequence(sequence_word);
  const std::uint32_t start = sequence.load(std::memory_order_relaxed) | 1U;
  sequence.store(start, std::memory_order_relaxed);
  std::atomic_thread_fence(std::memory_order_release);
  auto* to = reinterpret_cast<std::uint64_t*>(&shared);
  std::array<std::uint64_t, sizeof(T) / sizeof(std::uint64_t)> words;
  std::memcpy(words.data(), &value, sizeof value);
  for (std::size_t i = 0; i < words.size(); ++i) {
    std::atomic_ref<std::uint64_t>(to[i]).store(words[i], std::memory_order_relaxed);
  }
  sequence.store(start + 1, std::memory_order_release);
}

// Empty if the writer was busy `tries` times, or died while writing. The caller then keeps its old value.
template <class T>
std::optional<T> sequence_read(std::uint32_t& sequence_word, T& shared, int tries = 8) {
  static_assert(std::is_trivially_copyable_v<T> && sizeof(T) % sizeof(std::uint64_t) == 0);
  std::atomic_ref<std::uint32_t> sequence(sequence_word);
  auto* from = reinterpret_cast<std::uint64_t*>(&shared);
  std::array<std::uint64_t, sizeof(T) / sizeof(std::uint64_t)> words;
  for (int i = 0; i < tries; ++i) {
    const std::uint32_t before = sequence.load(std::memory_order_acquire);
    if (before % 2 != 0) continue;
    for (std::size_t w = 0; w < words.size(); ++w) {
      words[w] = std::atomic_ref<std::uint64_t>(from[w]).load(std::memory_order_relaxed);
    }
    std::atomic_thread_fence(std::memory_order_acquire);
    if (sequence.load(std::memory_order_relaxed) != before) continue;
    T value;
    std::memcpy(static_cast<void*>(&value), words.data(), sizeof value);
    return value;
  }
  return std::nullopt;
}

// Messages on ccmd's Unix socket (SOCK_SEQPACKET, one struct a packet).
enum class ClientMessage : std::uint32_t {
  hello = 1,      // client -> ccmd
  welcome = 2,    // ccmd -> client, with three descriptors: ring (read-only), client block (read-write), eventfd
  refuse = 3,     // ccmd -> client; the socket is then closed
  phase = 4,      // client -> ccmd: the node is in this boot phase from now on
  phase_set = 5,  // ccmd -> client: answer to `phase`
  goodbye = 6,    // client -> ccmd: this client leaves on purpose
  ports = 7,      // client -> ccmd: requests `ports` ports; answered by ports_made, or refuse without a disconnect
  // ccmd -> client, with two eventfds: for submissions and for wakeups; then one `port` message per port
  ports_made = 8,
  port = 9,            // ccmd -> client, with descriptors for the memory and channel (port_channel.h) of `port`
  reload_keys = 10,    // client -> ccmd: read key_file again
  keys_reloaded = 11,  // ccmd -> client
  watch = 12,          // client -> ccmd
  watching = 13,       // ccmd -> client, with descriptors for the view (pair_view.h) and for an eventfd
};
enum class ClientRefusal : std::uint32_t {
  none = 0,
  version = 1,
  no_slot = 2,
  name_taken = 3,
  not_permitted = 4,  // neither root nor ccmd's own user
  malformed = 5,
  phase_backward = 6,  // a phase earlier than the node is in
  port_count = 7,      // `ports` holds the current limit
  port_memory = 8,     // `memory_bytes` holds the current limit for one port
  no_memory = 9,       // the allocation failed; see ccmd's log
  ports_taken = 10,    // the client has its ports already
  key_file = 11,
  port_file = 12,
};
std::string_view text_of(ClientRefusal refusal);

struct ClientPacket {
  std::uint32_t message;   // ClientMessage
  std::uint32_t protocol;  // kClientProtocol of the sender
  std::uint32_t refusal;   // ClientRefusal
  std::uint32_t phase;     // BootPhase
  std::uint32_t pace_us;   // the client's heartbeat interval; 0: it sends none
  std::uint32_t slot;
  std::uint64_t incarnation;  // ccmd's incarnation
  std::uint64_t life;         // identifies the registration; chosen by ccmd
  std::array<char, 24> name;  // the client's name; in `welcome`, ccmd's version
  // For `ports`: the size of each port's exposed memory, and of its staging memory.
  std::uint64_t memory_bytes;
  std::uint64_t staging_bytes;
  std::uint32_t ports;
  std::uint32_t rights;  // kPartnerReads, kPartnerWrites
  // In `port`, the port's index. In `ports`, a bit for each port whose memory comes with the packet as a descriptor.
  std::uint32_t port;
  std::uint32_t flags;  // in `ports`, the constants below; in `welcome`, kWelcomeExtended
};
inline constexpr std::uint32_t kPortsDirect = 1;
inline constexpr std::uint32_t kPortsAwaitDispatch = 2;
inline constexpr std::uint32_t kPortsProtected = 4;   // since 0.6.0: the client obeys ConnectionOrder::protection
inline constexpr std::uint32_t kWelcomeExtended = 1;  // since 0.5.0: `watch`, and flags and descriptors in `ports`
static_assert(sizeof(ClientPacket) == 96);

}  // namespace hapair::ccm
