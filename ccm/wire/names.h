// Enumerations of the wire format, and their names.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hapair::ccm {

// A node's stage of boot or shutdown. The values are wire format, and the boot phases are in chronological order.
enum class BootPhase : std::uint8_t {
  unknown = 0,            // ccmd started late and was given no phase
  early = 1,              // ccmd runs, but no storage software does
  root = 2,               // the real root file system is mounted
  awaiting_giveback = 3,  // the partner serves this node's pools; no shared disk was touched
  storage_starting = 4,   // from this phase on, the node may touch shared disks
  storage_active = 5,     // the node serves pools, or is ready to
  storage_stopping = 6,
  shutting_down = 7,
  panicked = 8,  // written by a crash kernel
};
inline constexpr std::size_t kBootPhases = 9;
std::string_view text_of(BootPhase phase);
std::optional<BootPhase> parse_boot_phase(std::string_view text);
// True if a node in this phase cannot have started any resource in this boot.
bool before_storage(BootPhase phase);
// True if only ccmd has run in this boot: no storage and no cluster software.
bool ccm_alone(BootPhase phase);

// Bits of the status page's `trouble`. They explain why no handshake succeeds, but are not authenticated.
inline constexpr std::uint8_t kTroubleNoKey = 1;          // the node has no usable key, so it cannot authenticate
inline constexpr std::uint8_t kTroubleRail = 2;           // a rail has no usable interface or device
inline constexpr std::uint8_t kTroubleCcmConfig = 4;      // ccmd rejected the new configuration and kept the old one
inline constexpr std::uint8_t kTroubleAgentConfig = 8;    // hapaird rejected the configuration file
inline constexpr std::uint8_t kTroubleAgentVersion = 16;  // ccmd and hapaird have no protocol in common
inline constexpr std::uint8_t kDaemonTroubles = kTroubleCcmConfig | kTroubleAgentConfig | kTroubleAgentVersion;
std::string text_of_trouble(std::uint8_t trouble);  // empty for none

// The state of the handshake with the partner (ccm/handshake).
enum class HandshakeState : std::uint8_t {
  searching = 0,   // step 1: the partner's page is not readable, or not yet usable
  greeting = 1,    // step 2: a hello is written or being written
  proving = 2,     // step 3: waits for the partner's proof over our nonce
  confirming = 3,  // step 4: "connected" is being written, or the partner's is awaited
  connected = 4,   // both directions complete
  refused = 5,     // the partner's identity, key or layout does not match; see the counters
};
std::string_view text_of(HandshakeState state);

// The result of an operation on the partner's memory.
enum class FabricError : std::uint8_t {
  none = 0,
  not_listening = 1,   // the host answered: no listener
  refused = 2,         // the host answered: it rejected the connection
  remote_access = 3,   // the host answered: no such memory, or no right to it
  retry_exceeded = 4,  // no answer within the fabric's own retries
  link_down = 5,       // the local port has no link
  deadline = 6,        // no answer within ccmd's deadline; the connection was dropped
  disconnected = 7,    // the connection ended during the operation
};
std::string_view text_of(FabricError error);
// True if the error itself proves that the partner's host (its kernel or its adapter) answered.
bool host_answered(FabricError error);

// What a page of the partner proves about who wrote it.
enum class PageProof : std::uint8_t {
  none = 0,  // unauthenticated
  // The page has the handshake proof for this node's nonce, so the partner holds the key at this incarnation and boot
  // ID. The rest of the page is not authenticated.
  handshake = 1,
  session = 2,  // the page has the session's MAC, so every byte is authentic
};

enum class ClientState : std::uint8_t {
  none = 0,        // the slot is free
  registered = 1,  // the client holds its socket to ccmd
  gone = 2,        // the client's socket closed without a goodbye message: it was killed or crashed
  left = 3,        // the client disconnected cleanly
};
std::string_view text_of(ClientState state);

}  // namespace hapair::ccm
