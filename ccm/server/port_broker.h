// Connects the CCM's loop, its clients and the ports. It passes client requests to the session, and the session's
// commands to the port thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/fixed_ring.h"
#include "ccm/base/ids.h"
#include "ccm/base/say.h"
#include "ccm/base/time.h"
#include "ccm/link/rail.h"
#include "ccm/ports/port_carrier.h"
#include "ccm/server/client_registry.h"
#include "ccm/session/session.h"
#include "ccm/wire/observation.h"

namespace hapair::ccm {

class PortBroker final : public PortRequests {
 public:
  // `most_bytes` limits all ports together. `carrier` must be running. It, `journal` and `clients` must outlive this.
  PortBroker(const NodeName& node, const NodeName& partner, Incarnation own, std::uint64_t most_bytes,
             PortCarrier& carrier, Journal& journal = daemon_journal());
  void set_clients(PortClients& clients) { clients_ = &clients; }
  void offer(RailId rail, RailOffer offer) { session_.offer(rail, offer); }

  ClientRefusal request(const PortRequest& request, PortLimits& limits) override;
  void ended(std::uint8_t slot) override;

  // Takes each rail's state and authenticated pages from the early channel.
  void take_rails(std::span<Rail> rails);
  // Does what is due. Returns true if block() has changed and must be published.
  bool turn(Instant now, std::span<const Rail> rails);
  [[nodiscard]] std::optional<Instant> next_wake() const { return session_.next_wake(); }
  [[nodiscard]] const SessionBlockLayout& block() const { return session_.block(); }
  void show(CcmSelfLayout& self) const;

 private:
  struct Held {
    std::uint64_t life = 0;  // 0: no ports
    std::array<char, 24> name{};
    PortWants wants;
    std::uint64_t bytes = 0;
    bool has_files = false;
    bool made = false;
  };

  void take_updates(Instant now);
  void take(Instant now, const PortNews& news);
  void give(const PortCommand& command);
  void flush();
  [[nodiscard]] PortCommand command_of(const SessionCommand& command, std::span<const Rail> rails) const;
  void log(const SessionCommand& command, std::span<const Rail> rails);
  void log_session();

  NodeName node_;
  NodeName partner_;
  std::uint64_t most_bytes_;
  PortCarrier* carrier_;
  Journal* journal_;
  PortClients* clients_ = nullptr;
  Session session_;
  SessionState logged_ = SessionState::none;
  std::array<Held, kMaxClients> held_;
  std::array<std::array<bool, kMaxClientPorts>, kMaxClients> ready_{};  // as last logged
  FixedRing<PortCommand, 256> waiting_;                                 // commands that did not fit the thread's queue
};

}  // namespace hapair::ccm
