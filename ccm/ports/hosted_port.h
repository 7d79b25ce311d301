// One port of one client inside ccmd. It exposes the memory, and delivers messages, results and changes of state to the
// client. It owns the memory, and frees none while a fabric may use it.
//
// Order of events
//   - A new state waits for the results of the operations that were posted under the previous one.
//   - The partner gets its first grant only after the client has dispatched the state that announces it. It posts
//     nothing before that grant, so the client can prepare its memory in that callback.
//   - Every message therefore comes from a partner that the client knows, and is delivered at once.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "ccm/base/fixed_ring.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/fabric/port_fabric.h"
#include "ccm/ports/direct_orders.h"
#include "ccm/ports/message_grants.h"
#include "ccm/ports/port_memory.h"
#include "ccm/ports/port_sender.h"
#include "ccm/session/session.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

struct PortTraffic : SenderTraffic {
  std::uint64_t messages = 0;  // received
};

struct PortMode {
  bool direct = false;
  // Otherwise a client that never dispatches admits its partner after a while, as releases before 0.5.0 allowed.
  bool awaits_dispatch = false;
};

class HostedPort {
 public:
  struct Exposure {
    PortFabric* fabric = nullptr;
    PortId id;
    std::uint64_t partner_life = 0;
    PortProtection protection = PortProtection::token;
  };

  HostedPort(PortRef ref, std::uint64_t life, std::uint8_t rights, PortMemory memory, PortMode mode = {});

  [[nodiscard]] PortRef ref() const { return ref_; }
  [[nodiscard]] std::uint64_t life() const { return life_; }
  [[nodiscard]] const PortMemory& memory() const { return memory_; }
  [[nodiscard]] PortTraffic traffic() const { return {direct_ ? direct_->traffic() : sender_.traffic(), messages_}; }

  // Opens this port's memory to the partner. `number` is new for each opening.
  std::expected<void, std::string> expose(const Exposure& exposure, std::uint32_t number, const PortToken& token);
  [[nodiscard]] const std::optional<Exposure>& open() const { return open_; }
  void concealed();  // the fabric has closed the exposure and delivered everything that arrived

  // Replaces the connection to the partner's memory. `own_token` is random, and never published.
  std::expected<void, std::string> connect(Instant now, PortFabric& fabric, PortId id, const PortToken& own_token,
                                           const ConnectionOrder& order);
  void drop(Instant now);
  // The partner's exposure of the last connect().
  [[nodiscard]] std::uint32_t reached() const { return reached_; }
  [[nodiscard]] bool outstanding() const { return sender_.busy(); }

  void tell(const PortStanding& standing);
  // The client has ended, so its rings are no longer read.
  void end() { ended_ = true; }
  [[nodiscard]] bool ended() const { return ended_; }

  [[nodiscard]] bool knows(PortId id) const { return (open_ && open_->id == id) || sender_.knows(id); }
  ConnectionNews take(Instant now, const PortEvent& event);
  // Processes what the client has written, and sends pending state changes and credits.
  ConnectionNews work(Instant now);
  // True if the port needs polling: a timeout is running, or the client may continue without a notification.
  [[nodiscard]] bool waiting() const;
  // True once after the client got something new.
  bool take_wake();
  // The client has corrupted its rings or its file, and is no longer served.
  [[nodiscard]] bool broken() const { return broken_ || sender_.broken() || memory_.truncated(); }
  void turn_away() { broken_ = true; }

 private:
  enum class Slot : std::uint8_t { free, posted, client };
  // The partner's client that the client was last told is ready.
  struct Announcement {
    std::uint64_t life = 0;
    std::uint32_t completed = 0;  // the ring's counter after that event
    std::optional<Instant> since{};
    bool seen = false;
  };

  [[nodiscard]] std::uint32_t completions_waiting() const;
  [[nodiscard]] std::size_t room() const;
  [[nodiscard]] bool admits_partner() const;
  [[nodiscard]] MessageCredits credits() const;
  void push(const PortCompletion& completion);
  void push_results();
  void push_standing();
  void note_dispatch(Instant now);
  void take_releases();
  void post_free_slots();
  void received(const PortEvent& event);

  PortRef ref_;
  std::uint64_t life_;
  std::uint8_t rights_;
  PortMode mode_;
  PortMemory memory_;
  PortSender sender_;  // idle if the port is direct
  std::optional<DirectOrders> direct_;
  std::optional<Exposure> open_;
  std::uint32_t reached_ = 0;
  PortStanding standing_;
  std::uint32_t standing_serial_ = 0;
  std::uint32_t standing_order_ = 0;
  bool standing_waits_ = false;
  std::optional<Announcement> announced_;
  std::array<Slot, kMessageSlots> slots_{};
  std::uint32_t posted_slots_ = 0;
  FixedRing<std::uint32_t, kMessageSlots> delivered_;  // slots that the client holds, oldest first
  MessageGrants grants_;
  std::uint32_t completed_ = 0;
  std::uint32_t released_ = 0;
  std::uint64_t messages_ = 0;
  bool wake_ = false;
  bool ended_ = false;
  bool broken_ = false;
};

}  // namespace hapair::ccm
