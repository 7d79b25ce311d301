// Ports over verbs. Another thread runs them, so they have their own listener, event channel and SlowCalls, and share
// only the device context with the early channel. Errors are as in verbs_fabric.h; an unknown token gives `refused`.
// Each port has its own protection domain. If the device has type 2 windows, the memory is exposed through a window
// that is bound to the partner's queue pair.
//
// Memory that was named in add() needs no copy. Other memory goes through registered buffers.
//
// A connection that passes a port's gate (port_gate.h) replaces the earlier one. The device places data without
// software, so that is neither encrypted nor authenticated.
//
// Soft-iWARP reports a forbidden access as a lost connection, and does not check the right to read (Linux 6.1).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include "ccm/base/fd.h"
#include "ccm/fabric/ip/endpoint.h"
#include "ccm/fabric/ip/local_link.h"
#include "ccm/fabric/port_fabric.h"
#include "ccm/fabric/verbs/cm.h"
#include "ccm/fabric/verbs/handles.h"
#include "ccm/fabric/verbs/port_end.h"
#include "ccm/fabric/verbs/slow_calls.h"
#include "ccm/fabric/verbs/verbs_settings.h"

namespace hapair::ccm {

class VerbsPortFabric final : public PortFabric {
 public:
  // The ports' listener uses `service_port`. `retry_timeout` counts only time in which no work request completes.
  explicit VerbsPortFabric(VerbsSettings settings);
  ~VerbsPortFabric() override;

  // Succeeds even without an RDMA device, and starts using the device when it appears.
  std::expected<void, std::string> open() override;
  // Refuses more than kMaxPorts, memory of 4 GiB or more, memory that the device cannot register, and encryption.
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
  std::size_t poll_completions(Instant now, std::span<PortEvent> into) override;
  [[nodiscard]] RailRoute route() const override;
  [[nodiscard]] int poll_fd() const override { return epoll_.get(); }
  [[nodiscard]] const PortFabricCounters& counters() const override { return counters_; }
  [[nodiscard]] std::string_view kind() const override { return "verbs"; }
  // Why there is no device; empty while there is one.
  [[nodiscard]] std::string_view trouble() const { return trouble_; }

 private:
  [[nodiscard]] verbs::PortEnd* find(PortId port);
  [[nodiscard]] verbs::PortEnd::Way way();
  void poll_link();
  std::expected<void, std::string> open_device();
  std::expected<void, std::string> listen(const verbs::PortDevice& device);
  void lose_device(const std::string& why);
  void look_for_device(Instant now);
  void watch(int fd) const;
  void rearm() const;
  void take_ready(Instant now);
  void take_cm_events(Instant now);
  void take_request(Instant now, const verbs::CmEvent& event);
  void reject(verbs::Handle<rdma_cm_id> request, std::span<const std::byte> private_data = {});
  void check_times(Instant now);

  VerbsSettings settings_;
  std::optional<Endpoint> local_;
  std::optional<Endpoint> partner_;
  std::optional<LocalLink> interface_;
  bool link_up_ = true;
  Instant next_link_check_;
  Instant next_device_poll_;
  Instant polled_at_;
  std::string trouble_;
  Fd epoll_;
  verbs::Handle<rdma_event_channel> channel_;
  verbs::SlowCalls slow_;
  std::shared_ptr<verbs::PortDevice> device_;
  verbs::Handle<rdma_cm_id> listener_;
  Fd tcp_port_;
  std::array<std::unique_ptr<verbs::PortEnd>, kMaxPorts> ports_;
  std::size_t first_to_deliver_ = 0;
  PortFabricCounters counters_;
};

}  // namespace hapair::ccm
