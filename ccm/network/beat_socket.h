// The UDP socket of one heartbeat network. It opens even if its address does not exist yet, because the interface may
// come up later. It is polled at each heartbeat and never wakes the loop. The kernel timestamps each datagram, and
// drops those from other hosts.
#pragma once

#include <array>
#include <cstddef>
#include <expected>
#include <span>
#include <string>
#include <utility>

#include "ccm/base/fd.h"
#include "ccm/fabric/ip/endpoint.h"
#include "ccm/network/beat_carrier.h"
#include "ccm/wire/beat_datagram.h"

namespace hapair::ccm {

class BeatSocket final : public BeatCarrier {
 public:
  static std::expected<BeatSocket, std::string> open(const Endpoint& local, const Endpoint& partner);

  bool send(std::span<const std::byte> datagram) override;
  std::span<const Datagram> receive() override;
  [[nodiscard]] int error() const override { return error_; }

 private:
  BeatSocket(Fd socket, const Endpoint& partner) : socket_(std::move(socket)), partner_(partner) {}

  Fd socket_;
  Endpoint partner_;
  int error_ = 0;
  std::array<std::array<std::byte, kBeatBytes + 1>, kBeatBatch> buffers_{};
  std::array<Datagram, kBeatBatch> came_;
};

}  // namespace hapair::ccm
