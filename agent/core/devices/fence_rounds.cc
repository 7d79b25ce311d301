#include "agent/core/devices/fence_rounds.h"

#include <utility>
#include <variant>

#include "ccm/base/check.h"
#include "ccm/base/join.h"

namespace hapair::agent {

void FenceRounds::begin(Instant now, const std::string& partner, const StartFence& how) {
  HAPAIR_CHECK(idle(), "one round of fencing at a time");
  round_.emplace(
      Round{.context = {devices_, out_, restore_, partner, how.turns, how.spares_disks, how.power_on, how.only_disks},
            .began_at = now,
            .due = now});
  restore_.pause();
}

void FenceRounds::cancel(Instant now, bool withdraw_poison) {
  if (!round_) return;
  Round& round = *round_;
  round.cancelled = true;
  if (!round.attempt) return;
  if (round.attempt->sent()) {
    if (round.attempt->plan().status != StatusMeaning::none || !withdraw_poison) return;
    round.report.result = FenceResult::unknown;
    round.report.reason = round.attempt->plan().name + ": the order was withdrawn, because it is no longer needed";
  }
  drop_pending_calls();
  round.attempt.reset();
  round.due = now;
}

void FenceRounds::abandon(Instant now) {
  std::erase_if(out_, [](const FenceOutput& output) { return std::holds_alternative<FenceReport>(output); });
  if (!round_) return;
  if (round_->attempt) drop_pending_calls();
  round_.reset();
  release_devices();
  restore_.begin_at(now + off_time_);
}

void FenceRounds::drop_pending_calls() {
  std::erase_if(out_, [](const FenceOutput& output) {
    return std::holds_alternative<RunCall>(output) || std::holds_alternative<AboutToSwitch>(output) ||
           std::holds_alternative<GivePoison>(output);
  });
  out_.emplace_front(EndCall{});
  out_.emplace_front(WithdrawPoison{});
}

void FenceRounds::restore(Instant now, int level) {
  for (std::size_t i = 0; i < devices_.size(); ++i) {
    if (devices_[i]->plan().level == level) restore_.note_found_off(now, i);
  }
  if (idle()) restore_.begin_at(now + off_time_);
}

void FenceRounds::resume_power_on(Instant now, const std::vector<std::string>& names) {
  restore_.resume(names);
  if (idle()) restore_.begin_at(now + off_time_);
}

void FenceRounds::undo_incomplete_levels(Instant now) {
  if (idle() && restore_.undo_incomplete_levels()) restore_.begin_at(now + off_time_);
}

void FenceRounds::tick(Instant now) {
  if (!round_) return restore_.tick(now);
  // Wait for a running "on" call, which could otherwise take effect after this round's "off".
  if (restore_.calling()) return;
  Round& round = *round_;
  if (round.attempt) {
    round.attempt->tick(now);
  } else if (round.cancelled) {
    return finish(now, round);
  } else if (devices_.empty()) {
    round.report.reason = "no fence device is configured";
    return finish(now, round);
  } else {
    round.due.reset();
    round.attempt.emplace(now, round.context, 0);
  }
  advance(now, round);
}

void FenceRounds::on_call_done(Instant now, const CallResult& result) {
  if (restore_.calling()) return restore_.on_call_done(result, idle(), now + off_time_);
  if (!round_ || !round_->attempt) return;
  round_->attempt->on_call_done(now, result);
  advance(now, *round_);
}

bool FenceRounds::proceed(Instant now) { return round_ && round_->attempt && round_->attempt->proceed(now); }

void FenceRounds::on_poison(Instant now, const PoisonUpdate& news) {
  if (!round_ || !round_->attempt) return;
  round_->attempt->on_poison(news);
  advance(now, *round_);
}

void FenceRounds::advance(Instant now, Round& round) {
  while (round.attempt) {
    round.report.device = round.attempt->plan().name;
    const std::optional<DeviceAttempt::Answer>& answer = round.attempt->answer();
    if (!answer) return;
    const std::optional<std::size_t> next = take_answer(now, round, *round.attempt, *answer);
    if (!next || round.cancelled) return finish(now, round);
    release_devices();
    round.attempt.emplace(now, round.context, *next);
  }
}

// Returns the device to try next.
std::optional<std::size_t> FenceRounds::take_answer(Instant now, Round& round, const DeviceAttempt& attempt,
                                                    const DeviceAttempt::Answer& answer) {
  const DevicePlan& plan = attempt.plan();
  const bool poison = plan.status == StatusMeaning::none;
  out_.emplace_back(
      FenceStep{FenceStep::Kind::answered, plan.name, poison, answer.result, answer.reason, now - attempt.began_at()});
  FenceReport& report = round.report;
  report.power_touched |= answer.result != FenceResult::failed && !poison && ends_node(plan.status);
  std::size_t next = attempt.device() + 1;
  const auto in_level = [&] { return next < devices_.size() && devices_[next]->plan().level == plan.level; };
  if (answer.result == FenceResult::confirmed) {
    report.by_partner = poison;
    report.by_disks = (round.confirmed.empty() || report.by_disks) && !poison && !ends_node(plan.status);
    report.by_reservation =
        (round.confirmed.empty() || report.by_reservation) && plan.status == StatusMeaning::reservation;
    if (!in_level()) {
      report.result = FenceResult::confirmed;
      report.reason.clear();
      return std::nullopt;
    }
    append_item(round.confirmed, plan.name);
    if (attempt.sent() && needs_trust(plan.status)) restore_.note_incomplete(plan.name);
    return next;
  }
  if (answer.result == FenceResult::unknown) report.result = FenceResult::unknown;
  append_item(report.reason, plan.name + ": " + answer.reason, "; ");
  // The whole level must confirm, because a partner with two power supplies keeps running on one.
  if (!round.confirmed.empty()) report.reason += " (confirmed, but not enough alone: " + round.confirmed + ")";
  round.confirmed.clear();
  while (in_level()) ++next;
  return next < devices_.size() ? std::optional(next) : std::nullopt;
}

void FenceRounds::finish(Instant now, Round& round) {
  FenceReport report = std::move(round.report);
  report.took = now - round.began_at;
  round_.reset();
  release_devices();
  if (report.result == FenceResult::confirmed) restore_.on_confirmed();
  restore_.begin_at(now + off_time_);
  out_.emplace_back(std::move(report));
}

void FenceRounds::release_devices() {
  for (DeviceState* device : devices_) device->set_reserved(false);
  out_.emplace_back(DevicesReleased{});
}

std::optional<FenceOutput> FenceRounds::take() {
  if (out_.empty()) return std::nullopt;
  FenceOutput output = std::move(out_.front());
  out_.pop_front();
  return output;
}

std::optional<Instant> FenceRounds::next_wakeup() const {
  if (!round_) return restore_.next_wakeup();
  if (restore_.calling()) return std::nullopt;
  return round_->attempt ? round_->attempt->next_wakeup() : round_->due;
}

}  // namespace hapair::agent
