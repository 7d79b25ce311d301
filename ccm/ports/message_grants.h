// Credit-based flow control for a port's messages. A message without a receive buffer would end the connection, so each
// end sends only what the other has granted. Grants are running totals for one exposure (one opening of the port's
// memory to the partner). They build on the sender's own count of sent messages, because a message that was lost with a
// connection uses no buffer.
#pragma once

#include <cstdint>
#include <utility>

#include "ccm/wire/port_channel.h"

namespace hapair::ccm {

// The receiving half of a port: what it grants, and what it has heard of the partner's grants.
class MessageGrants {
 public:
  // Buffers that are reserved for the grants themselves.
  static constexpr std::uint32_t kReserved = 4;
  // Send a separate grant once this many new credits are available.
  static constexpr std::uint64_t kWorthTelling = 8;

  static bool worth_telling(const MessageGrant& grant, const MessageGrant& told) {
    return grant.exposure != 0 && (grant.exposure != told.exposure || grant.total >= told.total + kWorthTelling);
  }

  void opened(std::uint32_t exposure) {
    *this = {};
    exposure_ = exposure;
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
  void granted(const MessageGrant& grant) {
    if (grant.exposure != allowed_.exposure || grant.total > allowed_.total) allowed_ = grant;
  }
  [[nodiscard]] MessageCredits credits() const {
    return {{.exposure = exposure_, .total = heard_ + (posted_ > kReserved ? posted_ - kReserved : 0)}, allowed_};
  }

 private:
  std::uint32_t exposure_ = 0;
  std::uint64_t heard_ = 0;
  std::uint64_t posted_ = 0;
  MessageGrant allowed_;
};

// The sending half: which credits it has used, and which grant it has passed on.
class SentMessages {
 public:
  // Call for each new connection. The count restarts only if it leads to a different exposure. The last grant may have
  // been lost with the previous connection.
  void reaches(std::uint32_t exposure) {
    if (std::exchange(reached_, exposure) != exposure) sent_ = 0;
    told_ = {};
  }
  // The partner's first grant shows that its consumer knows of this one.
  [[nodiscard]] bool admitted(const MessageCredits& credits) const { return credits.allowed.exposure == reached_; }
  [[nodiscard]] bool may_send(const MessageCredits& credits) const {
    return admitted(credits) && sent_ < credits.allowed.total;
  }
  void sent() { ++sent_; }
  [[nodiscard]] std::uint64_t total() const { return sent_; }
  [[nodiscard]] bool worth_telling(const MessageGrant& grant) const {
    return MessageGrants::worth_telling(grant, told_);
  }
  void told(const MessageGrant& grant) { told_ = grant; }

 private:
  std::uint32_t reached_ = 0;
  std::uint64_t sent_ = 0;
  MessageGrant told_;
};

}  // namespace hapair::ccm
