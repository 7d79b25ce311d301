#include "agent/core/devices/device_attempt.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <utility>

namespace hapair::agent {
namespace {

// FenceAgentAPI, "Return codes".
constexpr int kSuccess = 0;
constexpr int kGenericError = 1;
constexpr Duration kBmcPollInterval = std::chrono::milliseconds(100);

// Returns the result of a poison order, or nothing while the order is still in progress.
std::optional<DeviceAttempt::Answer> end_of_poison(const PoisonUpdate& news, const std::string& partner) {
  using Answer = DeviceAttempt::Answer;
  using ccm::PoisonProgress;
  if (news.not_sent)
    return Answer{FenceResult::failed, "the local ccmd is not running, so the order was not sent; start ccmd"};
  if (news.own_ccm_lost) return Answer{FenceResult::unknown, "the local ccmd stopped before " + partner + " answered"};
  switch (news.progress) {
    case PoisonProgress::none:
    case PoisonProgress::written:
    case PoisonProgress::accepted:
    case PoisonProgress::resetting:
      break;
    case PoisonProgress::stopped:
      return Answer{FenceResult::confirmed};
    case PoisonProgress::cannot: {
      const std::string error = news.error == 0 ? "" : std::string(": ") + std::strerror(news.error);
      return Answer{FenceResult::unknown,
                    "a pool failed to stop on " + partner + ", and that node cannot reset itself (" +
                        std::string(text_of(news.reason)) + error + "); run hapair status there, or power it off"};
    }
    case PoisonProgress::no_rail:
      return Answer{FenceResult::failed, "no rail to " + partner + " is connected, so the order was not sent"};
    case PoisonProgress::not_known:
      return Answer{FenceResult::failed,
                    "refused: ccmd on " + partner + " does not support poison; install the same version on both nodes"};
    case PoisonProgress::lost:
      return Answer{FenceResult::unknown, "every rail to " + partner + " was lost before it answered"};
    case PoisonProgress::restarted:
      return Answer{FenceResult::unknown, "ccmd on " + partner + " restarted before it answered"};
    case PoisonProgress::rebooted:
      return Answer{FenceResult::unknown, partner + " was reset before it answered; its new boot ID is the proof"};
  }
  return std::nullopt;
}

}  // namespace

DeviceAttempt::DeviceAttempt(Instant now, const RoundContext& round, std::size_t device)
    : round_(round), device_(device), began_at_(now) {
  if (plan().delay == Duration{} || round.only_disks) {
    prepare(now);
    return;
  }
  report(FenceStep::Kind::waiting);
  due_ = now + plan().delay;
}

void DeviceAttempt::tick(Instant now) {
  if (!due_ || now < *due_) return;
  due_.reset();
  if (stage_ == Stage::delayed) return prepare(now);
  if (stage_ == Stage::checking) return call(Stage::checking, DeviceAction::status, plan().timeout);
  round_.out.emplace_back(WithdrawPoison{});
  end(FenceResult::unknown, round_.partner + " did not answer within timeout_ms; its pools may still be running");
}

// A BMC may have lost power with its server. It must not delay a later level that takes the disks.
bool DeviceAttempt::delays_disks() const {
  const auto takes_disks_later = [this](const DeviceState* other) {
    return other->plan().status == StatusMeaning::reservation && other->plan().level > plan().level;
  };
  return ends_node(plan().status) && !round_.spares_disks && std::ranges::any_of(round_.devices, takes_disks_later);
}

std::string DeviceAttempt::reason_to_skip(Instant now) const {
  if (plan().status == StatusMeaning::reservation && round_.spares_disks)
    return "taking only the disks of " + round_.partner + " would prove nothing";
  if (plan().status != StatusMeaning::reservation && round_.only_disks)
    return "not used, because " + round_.partner + " may be the healthy node";
  if (delays_disks() && state().unresponsive(now)) return "it does not answer status queries";
  return state().refusal();
}

void DeviceAttempt::prepare(Instant now) {
  if (std::string why = reason_to_skip(now); !why.empty()) return end(FenceResult::failed, std::move(why));
  if (!deferred_ && delays_disks() && state().query_is_late(now)) {
    awaits_query_ = true;
    due_ = now + kBmcPollInterval;
    return;
  }
  state().set_reserved(true);
  round_.out.emplace_back(EndQuery{device_});
  // After waiting for the turn, reuse the earlier status, so that a slow query cannot waste this turn too.
  if (deferred_ || has_just_read_on() || (!needs_trust(plan().status) && plan().status != StatusMeaning::message))
    return announce(now);
  call(Stage::querying, DeviceAction::status, plan().timeout);
}

bool DeviceAttempt::has_just_read_on() const {
  const auto& reading = state().reading();
  return awaits_query_ && needs_trust(plan().status) && reading && reading->ended >= began_at_ &&
         reading->state == PowerState::on;
}

void DeviceAttempt::on_call_done(Instant now, const CallResult& result) {
  switch (stage_) {
    case Stage::querying:
      return on_first_status(now, result);
    case Stage::clearing:
      if (result.exit_code == kSuccess) return announce(now);
      return end(FenceResult::failed, "the old SBD message could not be cleared: " + result.failure);
    case Stage::switching:
      state().on_off_returned(now);
      return on_switched(result);
    case Stage::checking:
      return on_checked(now, result);
    case Stage::delayed:
    case Stage::ready:
    case Stage::poisoning:
      return;
  }
}

void DeviceAttempt::on_first_status(Instant now, const CallResult& result) {
  if (result.state == PowerState::on) return announce(now);
  if (state().tries_other_settings() && !delays_disks())
    return call(Stage::querying, DeviceAction::status, plan().timeout);
  if (result.state == PowerState::unknown)
    return end(FenceResult::failed, "the status query failed: " + result.failure);
  // Clear an old SBD message first, or fence_sbd would report success without waiting for msgwait.
  if (plan().status == StatusMeaning::message) return call(Stage::clearing, DeviceAction::on, plan().timeout);
  if (!state().trust().off_is_proof()) {
    return end(FenceResult::failed, "it reads \"off\" already, which is no proof: it has never read \"on\" while " +
                                        round_.partner + " was alive");
  }
  if (round_.power_on == PowerOn::as_configured) round_.restore.note_found_off(now, device_);
  end(FenceResult::confirmed);
}

void DeviceAttempt::announce(Instant now) {
  if (defer(now)) return;
  stage_ = Stage::ready;
  report(FenceStep::Kind::acting);
  round_.out.emplace_back(AboutToSwitch{});
}

// A power-off must take effect before the partner's turn begins. The device is free for queries meanwhile.
bool DeviceAttempt::defer(Instant now) {
  if (!round_.turns || plan().off_allowance() == Duration{}) return false;
  const Instant open = round_.turns->next(now, std::max(round_.turns->length - plan().off_allowance(), kRoundWindow));
  if (open <= now) return false;
  state().set_reserved(false);
  round_.out.emplace_back(DevicesReleased{});
  report(FenceStep::Kind::deferred, open - now);
  stage_ = Stage::delayed;
  deferred_ = true;
  due_ = open;
  return true;
}

bool DeviceAttempt::proceed(Instant now) {
  if (stage_ != Stage::ready) return false;
  // Check the turn again, because this node may have stalled since announce().
  if (defer(now)) return false;
  sent_at_ = now;
  if (plan().status == StatusMeaning::none) {
    stage_ = Stage::poisoning;
    due_ = now + plan().timeout;
    round_.out.emplace_back(GivePoison{});
    return true;
  }
  state().trust().on_switched_off();
  state().on_off_sent(now);
  if (round_.power_on != PowerOn::never) round_.restore.note_switched_off(device_);
  // End a power-off call with the turn. SBD is exempt, because it acts long before its call returns.
  const bool limited = round_.turns && needs_trust(plan().status);
  call(Stage::switching, DeviceAction::off,
       limited ? std::min(plan().timeout, round_.turns->end(now) - now) : plan().timeout);
  return true;
}

void DeviceAttempt::on_switched(const CallResult& result) {
  if (!result.started) {
    round_.restore.forget(device_);
    return end(FenceResult::failed, result.objection);
  }
  if (!result.exit_code) return end(FenceResult::unknown, result.objection);
  objection_ = result.objection;
  if (result.exit_code == kSuccess) {
    report(FenceStep::Kind::checking);
  } else if (!plan().answers_early) {  // a BMC is always checked: its reply may have been lost
    if (result.exit_code != kGenericError) return end(FenceResult::unknown, objection_);
    // A fence agent also exits with 1 if the power dropped late. Check the status only on the last level, because an
    // unreachable device is slow to fail and would delay the next level.
    if (plan().level != round_.devices.back()->plan().level) return end(FenceResult::failed, objection_);
  }
  call(Stage::checking, DeviceAction::status, plan().timeout);
}

void DeviceAttempt::on_checked(Instant now, const CallResult& result) {
  const bool off = result.state == PowerState::off;
  if (!objection_.empty() && !plan().answers_early) {
    if (!off) return end(FenceResult::failed, objection_);
    // "off" failed, but the status reads off. The next round accepts that reading as proof.
    return end(FenceResult::unknown, objection_ + ", but \"status\" reports that " + round_.partner + " is now off");
  }
  if (off) return end(FenceResult::confirmed);
  if (plan().answers_early && now - sent_at_.value_or(now) < plan().timeout) {
    due_ = now + kBmcPollInterval;
  } else if (plan().answers_early) {
    end(FenceResult::unknown,
        objection_.empty() ? "the BMC accepted \"off\", but did not report power off within timeout_ms" : objection_);
  } else if (result.state == PowerState::on) {
    end(FenceResult::failed, "\"off\" succeeded, but \"status\" reports that " + round_.partner +
                                 " is still on; check the device's plug and wiring");
  } else {
    end(FenceResult::unknown, "\"off\" succeeded, but " + result.objection);
  }
}

void DeviceAttempt::on_poison(const PoisonUpdate& news) {
  if (stage_ != Stage::poisoning) return;
  if (auto answer = end_of_poison(news, round_.partner)) {
    round_.out.emplace_back(WithdrawPoison{});
    return end(answer->result, std::move(answer->reason));
  }
  if (news.progress == ccm::PoisonProgress::accepted) report(FenceStep::Kind::taken);
  if (news.progress == ccm::PoisonProgress::resetting) report(FenceStep::Kind::resets);
}

void DeviceAttempt::call(Stage stage, DeviceAction action, Duration timeout) {
  stage_ = stage;
  round_.out.emplace_back(RunCall{device_, action, timeout});
}

void DeviceAttempt::report(FenceStep::Kind kind, Duration time) {
  round_.out.emplace_back(
      FenceStep{.kind = kind, .device = plan().name, .poison = plan().status == StatusMeaning::none, .took = time});
}

void DeviceAttempt::end(FenceResult result, std::string reason) {
  due_.reset();
  answer_ = {result, std::move(reason)};
}

}  // namespace hapair::agent
