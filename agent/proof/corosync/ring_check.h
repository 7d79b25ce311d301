// One check of Corosync's ring (agent/core/arbiter/quorum_lease.h). The process sends itself three messages, each after
// the previous one has returned, and no ring change may come between them. Pure.
//
// Corosync reports a new ring in order with the messages (cpg_model_initialize(3), CPG_MODEL_V1), but only after all of
// its services have agreed on it. A queued message may be delivered in the new ring before that. Corosync accepts no
// new message meanwhile. Therefore:
//   1. When Corosync accepted the third message, no newer ring had begun. So the first two were delivered in the ring
//      that it reported last.
//   2. A message is sent and returns while this node has the token. Between the first and the second, the token passed
//      through every member. One message alone proves nothing, because a paused machine may find an old token waiting.
//   3. What votequorum reports between the second and the third is about that ring too.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::agent {

struct RingId {
  std::uint32_t node = 0;
  std::uint64_t sequence = 0;
  bool operator==(const RingId&) const = default;
};

class RingCheck {
 public:
  static constexpr int kMessages = 3;

  // The check restarts if a message does not return within `wait_limit`.
  explicit RingCheck(Duration wait_limit) : wait_limit_(wait_limit) {}

  // Call when Corosync reports a ring, even an unchanged one. A check in progress restarts.
  void entered(RingId ring, std::vector<std::uint32_t> members);
  void disconnected();
  // Starts a check, unless one is in progress.
  void begin();

  // The number of the message to send, if any.
  [[nodiscard]] std::optional<std::uint64_t> to_send() const;
  void sending(Instant now);  // call just before sending the message
  void refused();             // Corosync did not accept the message
  enum class Came : std::uint8_t { nothing, second, third };
  // Call when one of the messages returns. After the second, query votequorum. The third completes the check.
  Came came(std::uint64_t number);
  void tick(Instant now);
  void restart();

  [[nodiscard]] bool under_way() const { return message_ != 0; }
  // When the first message of the current or last check was sent.
  [[nodiscard]] Instant began() const { return began_; }
  // The deadline of the message in flight, if there is one.
  [[nodiscard]] std::optional<Instant> timeout_at() const;
  [[nodiscard]] RingId ring() const { return ring_; }
  [[nodiscard]] bool in_ring() const { return !members_.empty(); }
  [[nodiscard]] bool has_member(std::uint32_t node) const;

 private:
  Duration wait_limit_;
  RingId ring_;
  std::vector<std::uint32_t> members_;  // empty until Corosync reports a ring
  int message_ = 0;                     // the current message, from 1; 0 if no check is in progress
  bool sent_ = false;
  std::uint64_t number_ = 0;  // that message's number; never reused
  Instant began_;
  Instant sent_at_;
};

}  // namespace hapair::agent
