// The local end of one verbs port. Its outbound connection reaches the partner's memory; the inbound one reaches the
// exposed memory and fills the receive buffers. It allocates only when it is created or connected.
//
// An operation is posted in pieces. Memory that was named in add() is used directly, and other memory is copied through
// buffers.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "ccm/base/fixed_ring.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/fabric/ip/local_link.h"
#include "ccm/fabric/port_fabric.h"
#include "ccm/fabric/port_gate.h"
#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/handles.h"
#include "ccm/fabric/verbs/pair.h"
#include "ccm/fabric/verbs/port_memory.h"
#include "ccm/fabric/verbs/slow_calls.h"
#include "ccm/wire/connect_data.h"

namespace hapair::ccm::verbs {

class PortEnd {
 public:
  PortEnd(PortId id, const PortToken& token, const PortExposure& exposure, LocalLink& interface, SlowCalls& slow);
  ~PortEnd();
  PortEnd(const PortEnd&) = delete;
  PortEnd& operator=(const PortEnd&) = delete;

  [[nodiscard]] PortId id() const { return id_; }
  [[nodiscard]] const PortGate& gate() const { return gate_; }

  // Call attach() when the RDMA device appears, and detach(), which ends both connections, when it disappears.
  std::expected<void, std::string> attach(std::shared_ptr<PortDevice> device);
  void detach();
  [[nodiscard]] bool attached() const { return memory_ != nullptr; }
  [[nodiscard]] bool polls(const ibv_cq* queue) const { return memory_ && memory_->completions() == queue; }

  // The outbound connection.
  struct Way {
    rdma_event_channel* channel;  // null: there is no device
    const Endpoint& local;
    const Endpoint& partner;
    Duration retry_timeout;
    std::uint8_t ack_timeout_exponent;
    std::uint8_t retry_count;
    std::uint8_t traffic_class;
    bool link_up;
  };
  void connect(Instant now, const PortToken& partner_token, const Way& way);
  void end_own(FabricError first, FabricError why);
  void drop();
  bool post_write(Instant now, OperationId id, std::uint64_t offset, std::span<const std::byte> from);
  bool post_read(Instant now, OperationId id, std::uint64_t offset, std::span<std::byte> into);
  bool post_send(Instant now, OperationId id, std::span<const std::byte> message);
  [[nodiscard]] bool owns(const rdma_cm_id* id) const { return own_ && own_.get() == id; }
  void take_own_event(Instant now, const CmEvent& event, const Way& way);

  // The partner's connection.
  bool post_receive(OperationId id, std::span<std::byte> into);
  // False while too many events of earlier connections are unpolled. The request must then be rejected.
  [[nodiscard]] bool takes_partner() const { return partner_events_ + 2 <= kPartnerEvents; }
  // Replaces the previous inbound connection. `shown` has passed gate(). Returns false if the device fails.
  bool take_partner(Instant now, Handle<rdma_cm_id> request, ReadDepth requested, const PortToken& shown);
  [[nodiscard]] bool is_partners(const rdma_cm_id* id) const { return partners_.id && partners_.id.get() == id; }
  // Returns true if the connection ended because of a forbidden access.
  bool take_partner_event(Instant now, const CmEvent& event);

  void take_completions(Instant now);
  void check_time(Instant now, const Way& way);

  // Closes both connections. Pending events can still be polled.
  void remove();
  [[nodiscard]] bool removed() const { return removed_; }
  [[nodiscard]] bool drained() const { return events_.empty(); }
  std::optional<PortEvent> next_event();

 private:
  enum class Link : std::uint8_t { none, attempt, up };
  enum class What : std::uint8_t { write, read, send };
  struct Operation {
    OperationId id;
    What what = What::write;
    std::uint64_t offset = 0;
    const std::byte* from = nullptr;
    std::byte* into = nullptr;
    std::size_t bytes = 0;
    std::size_t given = 0;  // bytes posted to the device
    bool all_given = false;
  };
  struct Work {
    std::byte* into = nullptr;  // the destination of a piece that is read through a buffer
    std::size_t bytes = 0;
    std::size_t slot = 0;
    bool last = false;  // the operation's last piece
  };
  struct Receive {
    OperationId id;
    std::span<std::byte> into;
  };
  static constexpr std::size_t kPartnerEvents = 6;
  static constexpr std::size_t kLinkEvents = 4;
  static constexpr std::size_t kEvents =
      PortFabric::kQueueDepth + PortFabric::kMaxReceives + kPartnerEvents + kLinkEvents;

  // Ends the outbound connection with `error`, or with link_down if the local link is down.
  void fail_own(FabricError error);
  void push(PortEvent::Kind kind, OperationId operation, FabricError error, std::uint32_t bytes = 0);
  void complete_front(FabricError error);
  [[nodiscard]] bool within(std::uint64_t offset, std::size_t bytes) const;
  [[nodiscard]] bool room_for_operation() const;
  bool posted(Instant now, const Operation& operation);
  void give_pieces();
  bool give_piece(Operation& operation);
  bool give(ibv_send_wr& work, const std::optional<ibv_sge>& piece, bool probe);
  void resolve(Instant now, const Way& way);
  void begin_connection(const Way& way);
  void send_request(const Way& way);
  void take_own(Instant now, const ibv_wc& completion);
  void take_received(const ibv_wc& completion);
  void post_receive_buffer(std::uint64_t sequence);
  std::expected<void, std::string> make_partners_pair();
  bool answer_when_bound();
  void note_partner_in();
  void bury_own();
  void bury_partners();
  void end_partners();

  PortId id_;
  PortGate gate_;
  PortExposure exposure_;
  LocalLink* interface_;
  SlowCalls* slow_;
  std::shared_ptr<PortMemory> memory_;  // null while there is no RDMA device

  Handle<rdma_cm_id> own_;
  PortCaller caller_;
  ConnectAnswer answer_;
  bool request_waits_ = false;
  std::uint32_t inline_bytes_ = 0;
  Link link_ = Link::none;
  Instant progress_;
  std::uint64_t generation_ = 0;
  std::uint64_t next_piece_ = 0;
  FixedRing<Operation, PortFabric::kQueueDepth> operations_;
  FixedRing<Work, PortMemory::kPieces> works_;
  std::size_t first_to_give_ = 0;  // within operations_

  Remains partners_;
  std::uint64_t partners_generation_ = 0;
  ReadDepth partners_reads_;
  std::uint32_t partners_key_ = 0;
  std::optional<Key> answer_key_;
  bool to_bind_ = false;
  bool answered_ = false;
  bool partner_in_ = false;
  bool removed_ = false;

  FixedRing<Receive, PortFabric::kMaxReceives> receives_;
  std::uint64_t first_receive_ = 0;  // the sequence number of the oldest buffer in receives_
  FixedRing<PortEvent, kEvents> events_;
  std::size_t done_events_ = 0;
  std::size_t received_events_ = 0;
  std::size_t partner_events_ = 0;
};

}  // namespace hapair::ccm::verbs
