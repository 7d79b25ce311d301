// Credit-based flow control for a port's messages. A message without a receive buffer would end the connection, so each
// end sends only what the other has granted. Grants are running totals for one exposure (one opening of the port's
// memory to the partner). They build on the sender's own count of sent messages, because a message that was lost with a
// connection uses no buffer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

class MessageGrants {
 public:
  struct Grant {
    std::uint32_t exposure = 0;
    std::uint64_t total = 0;
  };

  // ---- credits that this end grants ----
  // Buffers that are reserved for the grants themselves.
  static constexpr std::uint32_t kReserved = 4;
  // Send a separate grant once this many new credits are available.
  static constexpr std::uint64_t kWorthTelling = 8;

  void opened(std::uint32_t exposure) {
    closed();
    exposure_ = exposure;
    heard_ = 0;
    posted_ = 0;
    unreported();
  }
  // Ends the exposure, and discards the credits received.
  void closed() {
    exposure_ = 0;
    allowed_ = {};
  }
  void buffer_posted() { ++posted_; }
  void buffer_filled() { --posted_; }
  // Records how many messages the partner says it has sent. A wrong count disrupts only the partner's messages.
  void heard(std::uint64_t sent) { heard_ = sent; }
  // The connection is new, so the last grant may have been lost.
  void unreported() { reported_.reset(); }
  [[nodiscard]] Grant grant() const { return {exposure_, heard_ + (posted_ > kReserved ? posted_ - kReserved : 0)}; }
  [[nodiscard]] bool worth_telling() const {
    if (exposure_ == 0) return false;
    return !reported_ || grant().total >= *reported_ + kWorthTelling;
  }
  void told(const Grant& grant) {
    if (grant.exposure == exposure_) reported_ = grant.total;
  }

  // ---- credits that this end has received ----
  void granted(const Grant& grant) {
    if (grant.exposure != allowed_.exposure) {
      allowed_ = grant;
    } else {
      allowed_.total = std::max(allowed_.total, grant.total);
    }
  }
  // Call for each new connection. The count of sent messages restarts only if it leads to a different exposure.
  void reaches(std::uint32_t exposure) {
    if (std::exchange(reached_, exposure) != exposure) sent_ = 0;
  }
  [[nodiscard]] bool may_send() const { return allowed_.exposure == reached_ && sent_ < allowed_.total; }
  void sent() { ++sent_; }
  [[nodiscard]] std::uint64_t total_sent() const { return sent_; }

 private:
  std::uint32_t exposure_ = 0;
  std::uint64_t heard_ = 0;
  std::uint64_t posted_ = 0;
  std::optional<std::uint64_t> reported_;
  Grant allowed_;
  std::uint32_t reached_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace hapair::ccm
