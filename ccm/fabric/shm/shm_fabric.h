// Fabric shm: two nodes on one machine, for demos and tests. It is one-sided: a stopped partner can still be read and
// written, a killed one cannot, and a machine without power or link does not answer.
//
// Each node's files in `dir`, which both must see:
//   NODE.status   4096 bytes, mode 0600. ccmd locks it while it runs, which corresponds to listening.
//   NODE.mailbox  4096 bytes, mode 0600, written by the partner
//   NODE.lock     keeps a second ccmd of the same node from starting
//   NODE.port     the simulated port and power; optional (port_file.h)
//   NODE.ports    the listener for clients' ports (shm_port_fabric.h)
//
//   Condition                                  connect()       Operation, then connection
//   the local link is down                     link_down       link_down, lost (link_down)
//   the partner's link is down, or it is off   retry_exceeded  retry_exceeded, lost (retry_exceeded)
//   its page is missing, unlocked or replaced  not_listening   remote_access, lost (disconnected)
// An unanswered operation or attempt fails only after `retry_timeout`, so a shorter outage goes unnoticed.
#pragma once

#include <array>
#include <cstddef>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "ccm/base/fixed_ring.h"
#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/fabric/fabric.h"
#include "ccm/fabric/shm/exposed_page.h"
#include "ccm/fabric/shm/partner_memory.h"
#include "ccm/fabric/shm/port_file.h"

namespace hapair::ccm {

struct ShmSettings {
  std::string dir;
  PairName pair;
  NodeName node;
  NodeName partner;
  Duration retry_timeout = std::chrono::milliseconds(20);  // applies if the link is cut or the partner is off
  // For ports: the limit for steps that need the partner's process, such as accepting a connection or taking a message.
  Duration answer_timeout = std::chrono::seconds(1);
};

// Returns the path DIR/NODE followed by `suffix`.
std::string shm_path(const ShmSettings& settings, const NodeName& node, const char* suffix);

class ShmFabric final : public Fabric {
 public:
  explicit ShmFabric(ShmSettings settings);

  std::expected<void, std::string> open() override;
  [[nodiscard]] std::span<std::byte> status_memory() override { return status_.bytes(); }
  [[nodiscard]] std::span<std::byte> mailbox_memory() override { return mailbox_.bytes(); }

  void connect(Instant now) override;
  void drop(Instant now) override;
  bool post_read(Instant now, OperationId id, RemotePage page, std::size_t offset, std::span<std::byte> into) override;
  bool post_write(Instant now, OperationId id, RemotePage page, std::size_t offset,
                  std::span<const std::byte> from) override;
  std::size_t poll(Instant now, std::span<FabricEvent> into) override;
  [[nodiscard]] int poll_fd() const override { return -1; }
  [[nodiscard]] Duration last_round_trip() const override { return last_round_trip_; }
  [[nodiscard]] std::string_view device() const override { return settings_.dir; }
  [[nodiscard]] std::string_view kind() const override { return "shm"; }

 private:
  enum class Link : std::uint8_t { none, attempt, up };
  using Path = PortPath::State;

  struct Operation {
    OperationId id;
    Instant posted;
    RemotePage page = RemotePage::status;
    std::size_t offset = 0;
    std::span<std::byte> into;        // a read's destination
    std::span<const std::byte> from;  // a write's source
    [[nodiscard]] bool reads() const { return !into.empty(); }
  };

  bool post(const Operation& operation);
  void advance(Instant now);
  void advance_attempt(Instant now);
  void advance_operations(Instant now);
  [[nodiscard]] FabricError perform(const Operation& operation);
  void complete(FabricError error);
  void end_connection(FabricError first_operation, FabricError why);

  static constexpr std::size_t kQueueDepth = 16;

  ShmSettings settings_;
  Fd own_lock_;
  ExposedPage mailbox_;  // created first, so that it exists when the status page is found
  ExposedPage status_;
  PortPath path_;

  Link link_ = Link::none;
  Instant attempt_since_;
  std::optional<PartnerMemory> partner_;
  FixedRing<Operation, kQueueDepth> operations_;    // posted and not completed
  FixedRing<FabricEvent, 2 * kQueueDepth> events_;  // not yet polled
  Duration last_round_trip_{};
};

}  // namespace hapair::ccm
