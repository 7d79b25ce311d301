// ccmd's side of a direct port's outbound connection: it orders the client to make it, and learns the outcome.
#pragma once

#include <cstdint>

#include "ccm/ports/port_sender.h"
#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

class DirectOrders {
 public:
  explicit DirectOrders(DirectChannel& channel);

  // Its serial is set here. An empty order ends the connection.
  void order(ConnectionOrder order);
  [[nodiscard]] std::uint32_t serial() const { return serial_; }
  // Returns each outcome of the last order once.
  ConnectionNews take_news();
  void publish(const MessageCredits& credits);
  // True once after the client got something that it must act on.
  bool take_wake();
  // As the client reports it.
  [[nodiscard]] SenderTraffic traffic() const;

 private:
  enum class Phase : std::uint8_t { none, connecting, up };

  DirectChannel* channel_;
  std::uint32_t serial_ = 0;
  Phase phase_ = Phase::none;
  MessageCredits published_;
  MessageGrant woken_for_;
  bool wake_ = false;
  mutable SenderTraffic traffic_;  // the last one that could be read
};

}  // namespace hapair::ccm
