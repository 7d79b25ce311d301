// A CCM consumer with one port, which carries whole frames in as many messages as they need.
#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "agent/base/os/event_source.h"
#include "ccm/client/client.h"

namespace hapair::agent {

class RelayPort final : public ccm::PortHandler {
 public:
  using OnFrame = std::function<void(std::string)>;

  // `on_frame` is called from the loop. It may call send(), but must not destroy the port.
  static std::expected<std::unique_ptr<RelayPort>, std::string> open(sd_event* loop, const std::string& ccm_socket,
                                                                     OnFrame on_frame);
  RelayPort(sd_event* loop, ccm::Client client, ccm::Ports ports, OnFrame on_frame);
  RelayPort(const RelayPort&) = delete;
  RelayPort& operator=(const RelayPort&) = delete;
  ~RelayPort();

  // A frame waits until the partner's port is ready. It is lost if the port fails meanwhile.
  void send(std::string frame);
  [[nodiscard]] bool idle() const { return outgoing_.empty(); }
  [[nodiscard]] bool alive() { return client_.alive(); }

 private:
  void partner_ready(std::size_t /*port*/) override { restart(); }
  void port_moved(std::size_t /*port*/) override { restart(); }
  void partner_gone(std::size_t /*port*/, bool /*left*/) override { restart(); }
  void completed(std::size_t /*port*/, const ccm::PortDone& /*done*/) override {}
  void received(std::size_t port, std::span<const std::byte> message) override;
  void restart();
  void pump();

  ccm::Client client_;
  ccm::Ports ports_;
  OnFrame on_frame_;
  EventSource events_;
  std::deque<std::string> outgoing_;
  std::size_t sent_bytes_ = 0;  // how much of outgoing_.front() has been sent
  std::string incoming_;
};

}  // namespace hapair::agent
