// Sets up the ports that clients on both nodes ask for. The two ccmd processes exchange their protocol versions and
// their clients' requests over the early channel (docs/safety.md). Pure.
//
// Terms
//   exposure  One period in which a port's memory is open to the partner, over one rail. Each has a new number, which
//             goes into its access token.
//
// Invariant: a write from an old exposure never lands after a write from a newer one.
//
// Protocol. Each node publishes its whole state (block()), and does its half of what the two states require.
//   1. If clients on both nodes want a port, each node exposes its memory over a rail that both have (`expose`).
//   2. When the partner has exposed its memory, this node connects to it (`connect`).
//   3. When both connections are up, the client is notified that the port is ready (`tell`).
//   4. If a rail fails, or a client or ccmd ends, only the exposures and connections that depend on it end.
//
// Proof
//   1. A port has at most one exposure, and advance() ends the old one (`conceal`) before it begins the next.
//   2. The caller carries out the commands in order, and after `conceal` no write of that exposure reaches the memory.
//
// Not covered: an operation in flight when an exposure ends may or may not have arrived. It is not repeated.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "ccm/base/fixed_list.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/port_channel.h"
#include "ccm/wire/session_block.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

// A local port: its client's slot, and its index within that client.
struct PortRef {
  std::uint8_t slot = 0;
  std::uint8_t index = 0;
  bool operator==(const PortRef&) const = default;
};

struct PortWants {
  std::uint8_t ports = 0;
  std::uint8_t rights = 0;  // kPartnerReads, kPartnerWrites
  std::uint64_t memory_bytes = 0;
  bool operator==(const PortWants&) const = default;
};

// What this node offers for the ports on one rail.
enum class RailOffer : std::uint8_t {
  challenge,  // the fabric cannot encrypt
  encryption,
  waiver,  // no encryption if the partner waives it too
  local,   // shared memory
};

// The state of a port, as its client sees it.
struct PortStanding {
  using State = PortStandingState;
  State state = State::waiting;
  RailId rail;                       // if `ready`: the rail to the partner's memory
  std::uint32_t exposure = 0;        // if `ready`: the partner's exposure number, new for each connection
  std::uint64_t partner_life = 0;    // changes when the partner's client restarts and has lost its state
  std::uint64_t partner_memory = 0;  // bytes
  std::uint8_t partner_rights = 0;
  bool operator==(const PortStanding&) const = default;
};

struct SessionCommand {
  enum class Kind : std::uint8_t {
    expose,   // open the port's memory over `rail`, for the token of `exposure` and standing.partner_life
    conceal,  // close it; afterwards no write of that exposure reaches the memory
    connect,  // reach the partner's memory over `rail` with the token of `exposure`
    drop,     // close that connection
    tell,     // send `standing` to the client
  };
  Kind kind = Kind::tell;
  PortRef port;
  RailId rail;
  std::uint32_t exposure = 0;
  PortStanding standing;
};

class Session {
 public:
  static constexpr std::size_t kMaxCommands = 5 * kMaxPorts;
  using Commands = FixedList<SessionCommand, kMaxCommands>;

  // Exposure numbers start at a value derived from `own`, so that traffic for an earlier incarnation does not match.
  Session(std::string_view software, Incarnation own);

  // Call it before block() is first published. The default is RailOffer::challenge.
  void offer(RailId rail, RailOffer offer);

  // A local client requests ports, or ends. `life` is a random ID of its registration. A request for 0 ports withdraws
  // the earlier request. Both calls reset the slot's ports to `waiting`, so the caller must first close their memory
  // and connections. The caller also checks kMaxClientPorts and kMaxPorts.
  void client_wants(std::uint8_t slot, std::string_view name, std::uint64_t life, const PortWants& wants);
  void client_ended(std::uint8_t slot);

  // `session` numbers the early channel's connections over `rail`. It is 0 while there is none.
  void rail(RailId rail, std::uint64_t session);
  // Takes an authenticated status block. Returns false, and changes nothing, if it is malformed.
  bool partner(const StatusPageLayout& page);

  // Results from the port fabric. A late result for an abandoned exposure is ignored. So that it cannot be mistaken for
  // a new result, that exposure is not retried for one second.
  void connected(PortRef port, std::uint32_t exposure);
  void not_connected(Instant now, PortRef port, std::uint32_t exposure);  // or the connection was lost
  void not_exposed(Instant now, PortRef port, std::uint32_t exposure);    // the fabric refused

  // Returns the commands to carry out, in order. Cheap if nothing has changed.
  Commands advance(Instant now);
  [[nodiscard]] std::optional<Instant> next_wake() const { return wake_; }

  // What to publish to the partner. take_changed() returns true once after each change.
  [[nodiscard]] const SessionBlockLayout& block() const { return block_; }
  bool take_changed();

  [[nodiscard]] SessionState state() const { return state_; }
  [[nodiscard]] std::uint16_t protocol() const { return protocol_; }
  [[nodiscard]] const SessionBlockLayout& partner_block() const { return partner_; }
  // Both nodes compute this from the two authenticated blocks, so nothing on the rail can lower it. It changes only
  // with the partner's incarnation, which ends every exposure and connection.
  [[nodiscard]] PortProtection protection(RailId rail) const;
  // The weaker protection of a ready port's two connections.
  [[nodiscard]] PortProtection protection(PortRef port) const;
  // The client's name is an input to its ports' access tokens.
  [[nodiscard]] std::string_view client_name(std::uint8_t slot) const { return name_in(clients_.at(slot).name); }
  [[nodiscard]] const PortStanding& standing(PortRef port) const { return port_at(port).told; }

 private:
  struct Client {
    std::array<char, 24> name{};
    std::uint64_t life = 0;
    PortWants wants;
  };
  struct Exposure {
    std::uint32_t number = 0;
    RailId rail;
    std::uint64_t rail_session = 0;
    std::uint64_t partner_incarnation = 0;
    std::uint64_t partner_life = 0;
    PortProtection protection = PortProtection::token;
  };
  // This node's connection to an exposure of the partner.
  struct Reach {
    std::uint32_t exposure = 0;
    RailId rail;
    std::uint64_t rail_session = 0;
    std::uint64_t partner_incarnation = 0;
    std::uint64_t partner_life = 0;
    bool up = false;
    std::optional<Instant> stands_since;
    PortProtection protection = PortProtection::token;
  };
  // A port's recent consecutive connection failures.
  struct Failures {
    std::uint32_t count = 0;  // consecutive failures on `rail`
    RailId rail;
    std::uint32_t exposure = 0;  // the last exposure that failed or was abandoned
    Instant again;               // the earliest retry
    std::array<Instant, kMaxRails> avoid_until;
  };
  struct Port {
    std::optional<Exposure> exposure;
    std::optional<Reach> reach;
    std::array<Instant, kMaxRails> cannot_open_until;  // set per rail when exposing the memory fails
    Failures failures;
    PortStanding told;
  };
  // The partner's side of a port.
  struct Counterpart {
    const SessionPortLayout* port = nullptr;  // null if the partner's client is absent or wants fewer ports
    std::uint64_t life = 0;
  };

  [[nodiscard]] const Port& port_at(PortRef port) const { return ports_.at(port.slot).at(port.index); }
  Port& port_at(PortRef port) { return ports_.at(port.slot).at(port.index); }
  [[nodiscard]] Counterpart counterpart(PortRef port) const;
  [[nodiscard]] std::uint8_t connected_rails() const;
  // The rail for the port's exposure, if there is one.
  std::optional<RailId> rail_for(Instant now, const Port& port, const Counterpart& other);
  // Returns the mask of rails whose `until` is still ahead, and schedules a wakeup for them.
  std::uint8_t not_yet(Instant now, const std::array<Instant, kMaxRails>& until);
  static void forgive(Instant now, Port& port);
  void wake_at(Instant now, Instant when);
  void advance_exposure(Instant now, PortRef ref, const Counterpart& other, Commands& out);
  void advance_reach(Instant now, PortRef ref, const Counterpart& other, Commands& out);
  void advance_standing(PortRef ref, const Counterpart& other, Commands& out);
  void write_block(Instant now);

  std::array<Client, kMaxClients> clients_;
  std::array<std::array<Port, kMaxClientPorts>, kMaxClients> ports_;
  std::array<std::uint64_t, kMaxRails> rail_sessions_{};  // 0: not connected
  std::uint8_t local_rails_ = 0;
  SessionState state_ = SessionState::none;
  std::uint16_t protocol_ = 0;
  SessionBlockLayout partner_{};
  std::array<ClientSlotLayout, kMaxClients> partner_clients_{};
  std::uint64_t partner_incarnation_ = 0;
  std::uint32_t last_exposure_ = 0;
  SessionBlockLayout block_{};
  bool changed_ = true;
  bool dirty_ = true;  // an input has arrived since the last advance()
  std::optional<Instant> wake_;
};

}  // namespace hapair::ccm
