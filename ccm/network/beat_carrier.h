// The transport for one link's heartbeats: a UDP socket or a mailbox disk. Nothing here blocks.
#pragma once

#include <cstddef>
#include <span>

#include "ccm/base/time.h"

namespace hapair::ccm {

struct Datagram {
  // From a network, an oversized datagram is cut to one byte more than a heartbeat, so that it is still rejected. From
  // a disk, this is the partner's whole block, which begins with its heartbeat.
  std::span<const std::byte> bytes;
  Duration age{};  // time queued; the wall clock can jump, so cap it at the time since the last receive()
};

inline constexpr std::size_t kBeatBatch = 16;

class BeatCarrier {
 public:
  virtual ~BeatCarrier() = default;
  // Sends a heartbeat; on a disk, this node's whole block, padded with zeros. Returns false on failure: see error().
  virtual bool send(std::span<const std::byte> datagram) = 0;
  // Returns up to kBeatBatch datagrams in order of arrival. They are valid until the next call.
  virtual std::span<const Datagram> receive() = 0;
  // errno of the last send, or 0.
  [[nodiscard]] virtual int error() const = 0;
};

}  // namespace hapair::ccm
