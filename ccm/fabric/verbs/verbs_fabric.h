// Fabric verbs: rdma-core on an RNIC, RoCE or InfiniBand device, or on soft-RoCE or soft-iWARP. Each node opens its own
// connection and accepts the partner's, which accesses this node's pages without its software. A missing device is used
// as soon as it appears.
//
//   Condition                                       connect()       Operation, then connection
//   no device, or no link on its port or interface  link_down       link_down, lost (link_down)
//   retry_timeout or the device's retries run out   retry_exceeded  retry_exceeded, lost (retry_exceeded)
//   there is no listener                            not_listening
//   the peer rejects, or uses another protocol      refused
//   the peer closes the connection                  disconnected    disconnected, lost (disconnected)
//   the peer dies                                                   disconnected or retry_exceeded
//   the memory does not exist, or is forbidden                      remote_access, lost (remote_access);
//                                                                   on soft-iWARP: disconnected
//
// This class is the data path. verbs::Connector sets connections up, and AttemptTimeout bounds an attempt.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/fabric/fabric.h"
#include "ccm/fabric/ip/endpoint.h"
#include "ccm/fabric/ip/local_link.h"
#include "ccm/fabric/own_connection.h"
#include "ccm/fabric/verbs/attempt_timeout.h"
#include "ccm/fabric/verbs/connector.h"
#include "ccm/fabric/verbs/exchange.h"
#include "ccm/fabric/verbs/pages.h"
#include "ccm/fabric/verbs/verbs_settings.h"
#include "ccm/wire/status_page.h"

namespace hapair::ccm {

class VerbsFabric final : public Fabric {
 public:
  explicit VerbsFabric(VerbsSettings settings);

  std::expected<void, std::string> open() override;
  [[nodiscard]] std::span<std::byte> status_memory() override { return pages_.status(); }
  [[nodiscard]] std::span<std::byte> mailbox_memory() override { return pages_.mailbox(); }

  void connect(Instant now) override;
  void drop(Instant now) override;
  void set_session(bool stands) override;
  bool post_read(Instant now, OperationId id, RemotePage page, std::size_t offset, std::span<std::byte> into) override;
  bool post_write(Instant now, OperationId id, RemotePage page, std::size_t offset,
                  std::span<const std::byte> from) override;
  std::size_t poll(Instant now, std::span<FabricEvent> into) override;
  [[nodiscard]] int poll_fd() const override { return epoll_.get(); }
  [[nodiscard]] Duration last_round_trip() const override { return own_.last_round_trip(); }
  [[nodiscard]] std::string_view kind() const override { return "verbs"; }
  [[nodiscard]] std::string_view device() const override { return device_ ? device_name_.view() : settings_.address; }
  [[nodiscard]] std::uint64_t other_versions() const override { return exchange_.other_versions; }
  [[nodiscard]] std::uint64_t turned_away() const override { return exchange_.turned_away; }
  [[nodiscard]] std::string_view trouble() const override;
  [[nodiscard]] std::string_view limitation() const override;
  [[nodiscard]] std::uint64_t remote_address(RemotePage page) const override {
    return answer_.regions.at(page == RemotePage::status ? 0 : 1).address;
  }
  // How many times a device has been opened.
  [[nodiscard]] std::uint64_t devices() const { return devices_; }

 private:
  struct Read {
    std::span<std::byte> into;  // empty for a write
    std::size_t slot = 0;
  };

  void watch(int fd) const;
  void take_ready(Instant now);
  void take_updates();
  void take_attempt_updates(const verbs::News& news);
  void release_device();
  void take_completions(Instant now);
  void check_times(Instant now);
  void release_connection();
  void end_own(FabricError why);
  [[nodiscard]] bool link_up();
  bool post(Instant now, OperationId id, ibv_send_wr& work, std::size_t bytes, std::span<std::byte> into);
  [[nodiscard]] ibv_send_wr work_on(RemotePage page, std::size_t offset) const;

  VerbsSettings settings_;
  std::optional<LocalLink> interface_;
  verbs::Pages pages_;
  Fd epoll_;
  Instant next_link_check_;
  Instant polled_at_;

  const verbs::Device* device_ = nullptr;  // owned by the connector
  std::uint64_t devices_ = 0;
  verbs::ShortText device_name_;
  verbs::ShortText no_device_;
  verbs::ShortText setup_trouble_;

  OwnConnection own_;
  verbs::AttemptTimeout attempt_timeout_;
  std::uint64_t attempt_ = 0;  // also the ID of the connection's work requests
  ibv_qp* pair_ = nullptr;     // owned by the connector
  ConnectAnswer answer_;
  std::uint64_t next_work_ = 0;
  FixedRing<Read, OwnConnection::kQueueDepth> reads_;  // parallel to own_'s operations

  verbs::Exchange exchange_;
  std::optional<verbs::Connector> connector_;  // last, because it uses the members above
};

}  // namespace hapair::ccm
