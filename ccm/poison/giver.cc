#include "ccm/poison/giver.h"

namespace hapair::ccm {

void PoisonGiver::ask(std::uint64_t number) {
  if (number == asked_) return;
  withdraw();
  asked_ = number;
  target_.reset();
  progress_ = PoisonProgress::none;
  partner_reason_ = 0;
  partner_error_ = 0;
  if (number != 0) ++serial_;
}

// A replaced order needs no withdrawal, because the newer one supersedes it.
void PoisonGiver::withdraw() {
  if (!target_ || progress_ == PoisonProgress::stopped) return;
  let_go_ = target_;
  let_go_serial_ = serial_;
  write_at_ = Instant();
}

std::optional<PoisonWrite> PoisonGiver::withdrawal(Instant now, bool connected) {
  if (!let_go_ || !connected || !observation_ || now < write_at_) return std::nullopt;
  const PoisonAnswerLayout& answer = observation_->answer;
  const bool ours = answer.from_incarnation == own_.value() && answer.serial == let_go_serial_;
  const bool done = ours && (answer.state == static_cast<std::uint8_t>(PoisonState::none) ||
                             answer.state == static_cast<std::uint8_t>(PoisonState::stopped) ||
                             answer.state == static_cast<std::uint8_t>(PoisonState::resetting));
  if (done || observation_->incarnation != let_go_->incarnation || observation_->boot_id != let_go_->boot_id) {
    let_go_.reset();
    return std::nullopt;
  }
  write_at_ = now + again_;
  return PoisonWrite{let_go_serial_, true};
}

void PoisonGiver::sees(const PoisonObservation& observed) {
  observation_ = observed;
  if (!pending() || !target_) return;
  if (observed.boot_id != target_->boot_id) {
    progress_ = PoisonProgress::rebooted;
  } else if (observed.incarnation != target_->incarnation) {
    progress_ = PoisonProgress::restarted;
  } else if (observed.answer.from_incarnation == own_.value() && observed.answer.serial == serial_) {
    take_answer(observed.answer);
  }
}

// States that a later version may add are ignored.
void PoisonGiver::take_answer(const PoisonAnswerLayout& answer) {
  if (answer.state >= kPoisonStates) return;
  switch (static_cast<PoisonState>(answer.state)) {
    case PoisonState::none:
      return;
    case PoisonState::accepted:
      progress_ = PoisonProgress::accepted;
      return;
    case PoisonState::stopped:
      if (!resets()) progress_ = PoisonProgress::stopped;
      return;
    case PoisonState::resetting:
      progress_ = PoisonProgress::resetting;
      return;
    case PoisonState::cannot:
      progress_ = PoisonProgress::cannot;
      partner_reason_ = answer.reason;
      partner_error_ = answer.error;
      return;
  }
}

std::optional<PoisonWrite> PoisonGiver::advance(Instant now, bool connected) {
  if (!connected) observation_.reset();
  if (!pending()) return withdrawal(now, connected);
  const bool taken = progress_ == PoisonProgress::accepted || progress_ == PoisonProgress::resetting;
  if (!connected) {
    if (resets() && taken) return std::nullopt;  // expected; wait for the new boot ID
    progress_ = target_ ? PoisonProgress::lost : PoisonProgress::no_rail;
    return std::nullopt;
  }
  if (!observation_) return std::nullopt;  // the order needs the incarnation from the partner's next page
  const std::uint64_t needed = resets() ? kCapabilityPoison | kCapabilityPoisonReset : kCapabilityPoison;
  if ((observation_->capabilities & needed) != needed) {
    progress_ = PoisonProgress::not_known;
    return std::nullopt;
  }
  if (taken || (target_ && now < write_at_)) return std::nullopt;
  target_ = Target{observation_->incarnation, observation_->boot_id};
  let_go_.reset();
  write_at_ = now + again_;
  progress_ = PoisonProgress::written;
  return PoisonWrite{serial_, false, resets()};
}

}  // namespace hapair::ccm
