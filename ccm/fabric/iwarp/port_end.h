// The local end of one iWARP port. Its outbound connection reaches the partner's memory; the inbound one reaches the
// exposed memory and fills the receive buffers. It allocates only in make().
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/fabric/iwarp/connection.h"
#include "ccm/fabric/iwarp/frame_seal.h"
#include "ccm/fabric/port_book.h"
#include "ccm/fabric/port_gate.h"

namespace hapair::ccm::iwarp {

// The payload of an outgoing frame: as large as the length field allows, to save headers and iterations.
inline constexpr std::size_t kPortPayload = std::size_t{60} * 1024;

class PortEnd {
 public:
  static std::expected<std::unique_ptr<PortEnd>, std::string> make(PortId id, const PortToken& token,
                                                                   const PortExposure& exposure,
                                                                   std::uint32_t first_stag);

  [[nodiscard]] PortId id() const { return book_.id(); }
  [[nodiscard]] const PortGate& gate() const { return gate_; }

  // The outbound connection. Its sockets are registered with `epoll` under `number`.
  struct Way {
    const Endpoint& local;
    const Endpoint& partner;
    bool crc;
    Duration stall_timeout;
    const Fd& epoll;
    std::uint64_t number;
  };
  void connect(Instant now, const PortToken& partner_token, const Way& way);
  void end_own(FabricError first, FabricError why);
  void drop();
  bool post_write(Instant now, OperationId id, std::uint64_t offset, std::span<const std::byte> from);
  bool post_read(Instant now, OperationId id, std::uint64_t offset, std::span<std::byte> into);
  bool post_send(Instant now, OperationId id, std::span<const std::byte> message);
  void flush(const Way& way);
  void send_without_copy() { own_->send_without_copy(); }
  [[nodiscard]] bool outstanding() const { return book_.outstanding(); }
  // work_own() does the outbound socket's I/O; check_time() enforces its timeouts.
  void work_own(Instant now, const Way& way, bool link_up);
  void check_time(Instant now, Duration retry_timeout, Duration stall_timeout);
  [[nodiscard]] bool own_ended() const { return own_->phase() == Connection::Phase::ended; }

  // The partner's connection.
  bool post_receive(OperationId id, std::span<std::byte> into);
  [[nodiscard]] bool takes_partner() const { return book_.takes_partner(); }
  // Replaces and closes the previous inbound connection. The request has passed gate(), but has no answer yet.
  void take_partner(std::unique_ptr<Connection>& requested);
  // Returns the Terminate code if the connection broke the protocol.
  std::optional<TerminateCode> work_partner(const Fd& epoll, std::uint64_t number, bool holds);
  // Sends what work_partner() has held back.
  void answer_partner(const Fd& epoll, std::uint64_t number);

  // Closes both connections. Pending events can still be polled.
  void remove();
  [[nodiscard]] bool removed() const { return book_.removed(); }
  [[nodiscard]] bool drained() const { return book_.drained(); }
  std::optional<PortEvent> next_event() { return book_.next_event(); }

 private:
  PortEnd(PortId id, const PortToken& token, const PortExposure& exposure, std::uint32_t first_stag);
  void dial(Instant now, const Way& way);
  void take_reply(Instant now, const Way& way);
  std::optional<TerminateCode> watch_partner(const Fd& epoll, std::uint64_t number);
  void collect(Instant now, bool link_up);
  [[nodiscard]] bool within(std::uint64_t offset, std::size_t bytes) const;
  bool posted(Instant now, OperationId id);
  [[nodiscard]] RemoteBuffer probe() const;

  PortBook book_;
  PortGate gate_;
  PortCaller caller_;
  std::unique_ptr<FrameSeal> own_seal_;  // both are null unless the port is encrypted
  std::unique_ptr<FrameSeal> partners_seal_;
  alignas(8) std::array<std::byte, 8> control_{};  // always readable, for the reads that confirm writes
  std::array<Region, 2> regions_;
  std::unique_ptr<Connection> own_;
  std::unique_ptr<Connection> partners_;
  Instant progress_;         // the outbound connection's last progress while an answer is due
  std::uint64_t moved_ = 0;  // its byte count at the last check
};

}  // namespace hapair::ccm::iwarp
