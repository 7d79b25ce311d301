// Handles a poison order on the node that sends it, from hapaird's request to the result. It does no I/O.
//
// An order is addressed to the ccmd incarnation that was seen when it was first written. It ends with the answer, or
// when no answer can come: a new incarnation, a new boot ID, or the loss of every rail. None of these three proves that
// the partner obeyed, but a new boot ID proves a reboot (TakeoverPermit::from_reboot).
#pragma once

#include <cstdint>
#include <optional>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/poison.h"

namespace hapair::ccm {

// From an authenticated page of the partner.
struct PoisonObservation {
  Incarnation incarnation;
  BootId boot_id;
  std::uint64_t capabilities = 0;
  PoisonAnswerLayout answer{};
};

class PoisonGiver {
 public:
  // An order that is not yet accepted is rewritten after `again`, because a write is lost if the session ends.
  PoisonGiver(Incarnation own, Duration again) : own_(own), again_(again) {}

  // hapaird's current request. A new number is a new order, and 0 withdraws it. The bit kPoisonResets asks for a reset.
  void ask(std::uint64_t number);
  void sees(const PoisonObservation& observed);
  // `connected`: some rail has a session. Returns what to write over each rail: the order, or its withdrawal if the
  // target may still act on it.
  std::optional<PoisonWrite> advance(Instant now, bool connected);

  [[nodiscard]] std::uint64_t asked() const { return asked_; }
  [[nodiscard]] PoisonProgress progress() const { return progress_; }
  // Valid if the answer is `cannot`.
  [[nodiscard]] std::uint8_t partner_reason() const { return partner_reason_; }
  [[nodiscard]] std::int32_t partner_error() const { return partner_error_; }
  // True until the order has a final result.
  [[nodiscard]] bool pending() const { return asked_ != 0 && !is_final(progress_); }

 private:
  struct Target {
    Incarnation incarnation;
    BootId boot_id;
  };
  [[nodiscard]] bool resets() const { return (asked_ & kPoisonResets) != 0; }
  void take_answer(const PoisonAnswerLayout& answer);
  void withdraw();
  std::optional<PoisonWrite> withdrawal(Instant now, bool connected);

  Incarnation own_;
  Duration again_;
  std::uint64_t asked_ = 0;
  std::uint64_t serial_ = 0;      // of the last order
  std::optional<Target> target_;  // set once the order has been written to the partner
  std::optional<Target> let_go_;  // the target of a withdrawn order, until it has seen the withdrawal
  std::uint64_t let_go_serial_ = 0;
  Instant write_at_;
  PoisonProgress progress_ = PoisonProgress::none;
  std::uint8_t partner_reason_ = 0;
  std::int32_t partner_error_ = 0;
  std::optional<PoisonObservation> observation_;  // from the current session
};

}  // namespace hapair::ccm
