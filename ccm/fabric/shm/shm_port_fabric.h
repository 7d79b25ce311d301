// Ports between two processes of one machine that share the folder `dir`, possibly in separate namespaces. Each node
// listens on the Unix socket DIR/NODE.ports. A peer that presents a port's token gets descriptors for its memory and
// message ring, and then copies directly. Reads and writes work while the partner's process is stopped; connects and
// messages do not.
//
// Condition                                 connect         operation, then connection
// local link down                           link_down       link_down, lost
// partner's link down or machine off        retry_exceeded  retry_exceeded, lost, after retry_timeout
// partner's process stopped                 retry_exceeded  the same for a send, after answer_timeout
// no listener                               not_listening
// unknown token or invalid answer           refused
// partner died or removed the port          disconnected    disconnected, lost
// no right to the memory                                    remote_access, lost
//
// Timeouts are checked only in poll() (port_fabric.h).
//
// Protection of the exposed memory
//   - A partner without the write right gets a read-only descriptor. A process of the same user could reopen it through
//     /proc. To prevent that, seal the memfd with F_SEAL_FUTURE_WRITE after mapping it.
//   - A partner with only the write right can map the memory, and so could read it. This library refuses the read and
//     reports it to the exposing side, which counts it.
//   - remove() and a replacing connection revoke access through a flag that this library checks before each piece.
//     remove() waits a bounded time for a piece in progress. If the partner was stopped within one, the rest (at most
//     ShmPortEnd::kPieceBytes) can arrive later. A partner that does not use this library keeps its mapping. Both reach
//     only that memfd, so give each add() its own.
//   - Memory is sealed against shrinking, and the partner's is mapped only if it is sealed too.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "ccm/fabric/port_fabric.h"
#include "ccm/fabric/shm/port_file.h"
#include "ccm/fabric/shm/shm_fabric.h"
#include "ccm/fabric/shm/shm_port_end.h"

namespace hapair::ccm {

class ShmPortFabric final : public PortFabric {
 public:
  explicit ShmPortFabric(ShmSettings settings);
  ~ShmPortFabric() override;

  std::expected<void, std::string> open() override;
  // Refuses more than kMaxPorts, memory of 4 GiB or more, and memory that is not a sealable memfd.
  std::expected<void, std::string> add(PortId port, const PortToken& own_token, const PortExposure& exposure) override;
  void remove(Instant now, PortId port) override;
  void connect(Instant now, PortId port, const PortToken& partner_token) override;
  void drop(Instant now, PortId port) override;
  bool post_write(Instant now, PortId port, OperationId id, std::uint64_t offset,
                  std::span<const std::byte> from) override;
  bool post_read(Instant now, PortId port, OperationId id, std::uint64_t offset, std::span<std::byte> into) override;
  bool post_send(Instant now, PortId port, OperationId id, std::span<const std::byte> message) override;
  bool post_receive(PortId port, OperationId id, std::span<std::byte> into) override;
  std::size_t poll(Instant now, std::span<PortEvent> into) override;
  [[nodiscard]] int poll_fd() const override { return epoll_.get(); }
  [[nodiscard]] const PortFabricCounters& counters() const override { return counters_; }
  [[nodiscard]] std::string_view kind() const override { return "shm"; }

 private:
  static constexpr std::size_t kNewcomers = 8;  // connected, but not yet admitted
  struct Newcomer {
    Fd socket;
    Instant since;
    std::optional<PortToken> token;  // set while the request waits for its port to accept it
  };

  [[nodiscard]] ShmPortEnd* find(PortId port);
  bool posted(bool done);
  void set_work(bool there);
  [[nodiscard]] bool has_events();
  [[nodiscard]] bool has_work();
  void turn(Instant now);
  void hear(Instant now);
  void hear(Instant now, std::uint64_t number);
  void accept_all(Instant now);
  void read_from_newcomer(Newcomer& newcomer);
  void let_in(Newcomer& newcomer);
  void check_newcomers(Instant now);

  ShmSettings settings_;
  std::string own_path_;
  std::string partner_path_;
  PortPath path_;
  bool path_open_ = false;  // at the last poll()
  Fd lock_;
  Fd listener_;
  Fd epoll_;
  Fd work_;  // an eventfd in epoll_, for work that no socket signals
  bool work_signalled_ = false;
  std::array<std::unique_ptr<ShmPortEnd>, kMaxPorts> ports_;
  std::array<Newcomer, kNewcomers> newcomers_;
  std::size_t first_to_deliver_ = 0;
  PortFabricCounters counters_;
};

}  // namespace hapair::ccm
