// The CCM's side of its clients: the registration socket, the observation ring, and one memory block per client, which
// the CCM copies into the status page. A client cannot stall the CCM: its memory is sealed against shrinking, its
// packets are bounded and checked, and its descriptors are non-blocking.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "ccm/base/descriptor_packet.h"
#include "ccm/base/fd.h"
#include "ccm/base/ids.h"
#include "ccm/base/random.h"
#include "ccm/base/time.h"
#include "ccm/ports/port_host.h"
#include "ccm/server/client_slots.h"
#include "ccm/server/pair_board.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/observation_ring.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

// Handles a client's request for another boot phase.
class PhaseSetter {
 public:
  virtual ClientRefusal set_phase(BootPhase phase) = 0;

 protected:
  ~PhaseSetter() = default;
};

// Receives each client's watchdog deadline at every heartbeat, whether or not it has changed.
class FedUntilTaker {
 public:
  // For `until_ns`, see ccm/wire/watchdog_layout.h. Returns false if it could not be applied.
  virtual bool take(const ClientName& name, std::int64_t until_ns) = 0;
  // The deadline for that name, possibly from before a restart of the client or the CCM; kSaysNothing if there is none.
  [[nodiscard]] virtual std::int64_t standing(const ClientName& name) const = 0;

 protected:
  ~FedUntilTaker() = default;
};

struct PortRequest {
  std::uint8_t slot = 0;
  std::array<char, 24> name{};
  std::uint64_t life = 0;
  std::uint32_t ports = 0;
  std::uint32_t rights = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t staging_bytes = 0;
  PortMode mode{};
  PortFiles files = kNoPortFiles;  // they belong to whoever accepts the request
};
// The limits that are reported to a refused client.
struct PortLimits {
  std::uint32_t ports = 0;
  std::uint64_t memory_bytes = 0;
};
struct PortGrant {
  std::uint32_t ports = 0;
  int kick = -1;
  int wake = -1;
  std::array<int, kMaxClientPorts> memory{};
  std::array<int, kMaxClientPorts> channel{};
};

// Handles a client's port request and its disconnection. An accepted request is answered later through PortClients.
class PortRequests {
 public:
  virtual ClientRefusal request(const PortRequest& request, PortLimits& limits) = 0;
  virtual void ended(std::uint8_t slot) = 0;

 protected:
  ~PortRequests() = default;
};

// Receives the results of port requests.
class PortClients {
 public:
  // Answers an accepted request. Does nothing if the client is gone.
  virtual void ports_made(std::uint8_t slot, std::uint64_t life, const PortGrant& grant) = 0;
  virtual void ports_refused(std::uint8_t slot, std::uint64_t life, ClientRefusal refusal) = 0;
  // Disconnects a client that violates the port protocol.
  virtual void expel(std::uint8_t slot, std::uint64_t life) = 0;

 protected:
  ~PortClients() = default;
};

// The numbers of hapaird's own poison order and of the orders that it answered. `asked` is 0 while it is disconnected.
struct AgentPoisonState {
  std::uint64_t asked = 0;
  std::uint64_t stopped = 0;
  std::uint64_t cannot = 0;
};

class ClientRegistry final : public PortClients {
 public:
  ClientRegistry(Incarnation incarnation, Random& random, PhaseSetter& phases, PortRequests& ports,
                 FedUntilTaker& watchdog);

  // Listens at `path`, replacing a socket that an earlier CCM left there, and adds its descriptors to `epoll`, each
  // with its number in data.fd. Not real-time.
  std::expected<void, std::string> open(const std::string& path, int epoll);

  void on_reload_keys(std::function<ClientRefusal()> reload) { reload_keys_ = std::move(reload); }
  // kTroubleAgentConfig, kTroubleAgentVersion or 0. It stays set after hapaird disconnects.
  [[nodiscard]] std::uint8_t agent_trouble() const { return agent_trouble_; }

  // Returns true if `fd` belongs to this registry.
  bool handle(int fd, std::uint32_t events);

  [[nodiscard]] ObservationWriter& observations() { return *writer_; }
  // Wakes clients that have unread observations: all of them if `news` is set, otherwise those whose interval has
  // passed. `turn` is ccmd's heartbeat interval, to which theirs are rounded. Real-time.
  void wake_clients(Instant now, Duration turn, bool news);
  void ports_made(std::uint8_t slot, std::uint64_t life, const PortGrant& grant) override;
  void ports_refused(std::uint8_t slot, std::uint64_t life, ClientRefusal refusal) override;
  void expel(std::uint8_t slot, std::uint64_t life) override;
  // Copies the client list and hapaird's block into the page at each heartbeat. Real-time.
  void copy_to(StatusPageLayout& page);
  [[nodiscard]] PairBoard& board() { return board_; }
  // Passes hapaird's conclusions to the board at each heartbeat. Real-time.
  void update_board(Instant now, bool connected);
  // Reads each client's watchdog deadline at each heartbeat. Real-time.
  void take_fed_until();
  // Updated together with hapaird's block in the page, so that the page shows a claim before its poison order is sent.
  [[nodiscard]] const AgentPoisonState& agent_poison_state() const { return agent_poison_state_; }

 private:
  struct Connection {
    Fd socket;
    int slot = -1;  // -1 until the client has registered
  };
  struct Slot {
    std::array<char, 24> name{};
    ClientState state = ClientState::none;
    std::uint64_t life = 0;
    std::uint64_t beat = 0;
    std::uint32_t pace_us = 0;
    std::uint64_t completed = 0;
    std::uint32_t outstanding = 0;
    std::uint32_t stall_limit_ms = 0;
    Mapping block;
    Fd event;
    Instant woken_at;
    std::uint64_t woken_for = 0;  // the newest observation at the last wakeup
    bool fed_until_refused = false;
    bool pinned = false;  // it needs its place on the status page

    [[nodiscard]] bool used() const { return state == ClientState::registered; }
  };

  void accept_one();
  void read_packet(Connection& connection);
  void hello(Connection& connection, const ClientPacket& packet);
  void set_phase(Connection& connection, const ClientPacket& packet);
  void reload_keys(Connection& connection);
  void refuse_version(Connection& connection, const ClientPacket& packet);
  void request_ports(Connection& connection, const ClientPacket& packet, ReceivedPacket& received);
  void begin_watching(Connection& connection);
  Connection* connection_of(std::uint8_t slot, std::uint64_t life);
  void close(Connection& connection, ClientState end);
  bool permitted(const Connection& connection) const;
  void refuse(Connection& connection, ClientRefusal refusal);
  void take_fed_until(Slot& slot);
  int slot_for(const std::array<char, 24>& name, ClientRefusal& refusal);
  // -1 if the status page has no room for that client.
  [[nodiscard]] int free_listed_slot(std::string_view name) const;
  // Gives the client a lasting slot on the status page. False if all are pinned.
  bool pin(Connection& connection);
  // Moves the client to that slot of the status page, and the slot's client to its own.
  void list(Connection& connection, int place);
  void fill_listed_slot();
  void pin_if_needed(Connection& connection);
  [[nodiscard]] std::size_t number_of(const Connection& connection) const {
    return static_cast<std::size_t>(&connection - connections_.data());
  }

  Incarnation incarnation_;
  Random* random_;
  PhaseSetter* phases_;
  PortRequests* ports_;
  FedUntilTaker* watchdog_;
  int epoll_ = -1;
  Fd listener_;
  Fd ring_fd_;
  Fd ring_read_only_;
  Mapping ring_memory_;
  std::optional<ObservationWriter> writer_;
  std::array<Connection, kMaxConnections> connections_;
  std::array<Slot, kAllSlots> slots_;
  PairBoard board_;
  AgentStatusLayout agent_{};
  AgentPoisonState agent_poison_state_;
  std::function<ClientRefusal()> reload_keys_;
  std::uint8_t agent_trouble_ = 0;
};

}  // namespace hapair::ccm
