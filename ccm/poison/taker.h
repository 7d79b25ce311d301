// Handles a poison order on the node that receives it, from the order to the answer. It works even if the local hapaird
// is hung or dead. It does no I/O.
//
// Terms
//   sender  The node that gives the order. The other is the target.
//   bound   The time that the target's hapaird has to stop its pools (PoisonSettings::bound).
//
// Invariant: a poison order never lets both nodes run a pool.
//
// Proof
//   1. The sender makes its claim durable and publishes it before it writes the order. So every status that the target
//      reads after the order shows the claim, or a later state.
//   2. Only the target's hapaird reports "stopped", and only when no resource runs, its claims are withdrawn, and its
//      record on disk holds no pool.
//   3. So the target needs a new permit to start a pool, even after hapaird restarts. That permit is based on a status
//      that it read after the order.
//   4. The answer names the order and carries the session's MAC, so it belongs to this order and to the target's
//      current boot and ccmd incarnation. A restarted ccmd forgets the order and does not answer.
//   5. After the bound, the answer is "resetting" or "cannot" until the pools stop. Neither proves anything. A reset is
//      proven only by the target's new boot ID.
//
// A reset order (PoisonOrder::resets) resets the node at once, and is never answered with "stopped".
//
// Not covered: a target whose ccmd does not run, or that no rail reaches. The order then proves nothing.
#pragma once

#include <cstdint>
#include <optional>

#include "ccm/base/time.h"
#include "ccm/wire/poison.h"

namespace hapair::ccm {

enum class PoisonReset : std::uint8_t {
  none,      // no reset; a failure to stop is only reported
  watchdog,  // stop feeding the hardware watchdog
  sysrq,     // reset through sysrq at once; if that fails, use the watchdog
};

struct PoisonSettings {
  Duration bound{};  // the node is reset unless hapaird has stopped all pools this long after the order
  PoisonReset reset = PoisonReset::none;
  Duration told{};  // the delay before a reset order is carried out, so that the sender can read the answer
};

class PoisonTaker {
 public:
  explicit PoisonTaker(const PoisonSettings& settings) : settings_(settings) {}

  // Takes an authenticated order that is newer than newest(). It replaces one in progress but keeps that one's
  // deadline, so repeated orders cannot postpone a reset. A withdrawn order ends at once, unless its reset has begun.
  void take(Instant now, const PoisonOrder& order);
  // Ends the order if the partner's ccmd has restarted, because nobody waits for the answer then.
  void sees_giver(const Incarnation& ccm);
  // hapaird's latest report: the number() of the order that it obeyed, and of the one that it cannot obey.
  void set_agent_state(std::uint64_t stopped, std::uint64_t cannot);

  enum class Action : std::uint8_t {
    none,
    starve_watchdog,  // never feed the watchdog again
    reset_by_sysrq,
  };
  // Call at each heartbeat. Carry the result out at once, and report it with starved() or sysrq_failed().
  Action advance(Instant now);
  // `resets_within` is empty if no watchdog is held.
  void starved(Instant now, std::optional<Duration> resets_within);
  void sysrq_failed(int error);

  [[nodiscard]] const PoisonOrder& newest() const { return order_; }
  // The number of orders received so far.
  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] PoisonState state() const { return state_; }
  [[nodiscard]] Instant accepted_at() const { return accepted_at_; }
  // True if the newest order resets the node. It stays true after a withdrawal.
  [[nodiscard]] bool resets() const { return resets_; }
  // True while an order waits for hapaird to obey it.
  [[nodiscard]] bool stands() const { return state_ != PoisonState::none && state_ != PoisonState::stopped; }
  [[nodiscard]] PoisonAnswerLayout answer() const;

 private:
  void lapse();
  Action reset();
  void fail(PoisonReason reason, int error);

  PoisonSettings settings_;
  PoisonOrder order_;
  bool resets_ = false;
  std::uint64_t number_ = 0;
  PoisonState state_ = PoisonState::none;
  PoisonReason reason_ = PoisonReason::none;
  int error_ = 0;
  Instant accepted_at_;
  Instant bound_at_;
  bool agent_cannot_ = false;
  std::optional<Instant> reset_by_;  // when the unfed watchdog must have reset the node
};

}  // namespace hapair::ccm
