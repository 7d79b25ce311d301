#include "agent/fencing/fencer.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "agent/os/printable.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

// FenceAgentAPI, "Return codes".
constexpr int kSuccess = 0;
constexpr int kGenericError = 1;
constexpr Duration kBmcPollInterval = std::chrono::milliseconds(100);

std::string words_of(const ProcessResult& result) {
  constexpr std::size_t kKeptBytes = 400;
  const std::string_view errors = result.err;
  std::string line = printable_line(errors.substr(errors.size() - std::min(errors.size(), kKeptBytes)));
  if (line.empty()) line = printable_line(last_line(result.out));
  return line.empty() ? "" : ": " + line;
}

// How a call ended that gave no usable answer; nothing where it exited.
std::optional<std::string> without_answer(std::string_view action, const ProcessResult& result) {
  const std::string what = "\"" + std::string(action) + "\" ";
  switch (result.end) {
    case ProcessResult::End::exited:
      return std::nullopt;
    case ProcessResult::End::could_not_start:
      return result.reason;
    case ProcessResult::End::timed_out:
      return what + "gave no answer (" + result.reason + ")" + words_of(result);
    case ProcessResult::End::signalled:
      return what + "was killed by " + signal_name(result.code) + words_of(result);
  }
  return std::nullopt;
}

struct PoisonEnd {
  FenceResult result = FenceResult::unknown;
  std::string reason;
};

// Nothing while there is more to come.
std::optional<PoisonEnd> end_of_poison(const PoisonNews& news, const std::string& partner) {
  using ccm::PoisonProgress;
  if (news.own_ccm_lost) {
    return PoisonEnd{FenceResult::unknown, "the local ccmd stopped before " + partner + " answered"};
  }
  switch (news.progress) {
    case PoisonProgress::none:
    case PoisonProgress::written:
    case PoisonProgress::accepted:
    case PoisonProgress::resetting:
      return std::nullopt;
    case PoisonProgress::stopped:
      return PoisonEnd{FenceResult::confirmed, ""};
    case PoisonProgress::cannot: {
      const std::string errno_of = news.error == 0 ? "" : std::string(": ") + std::strerror(news.error);
      return PoisonEnd{FenceResult::unknown, "a pool failed to stop on " + partner +
                                                 ", and that node cannot reset itself (" +
                                                 std::string(text_of(news.reason)) + errno_of +
                                                 "); run hapair status there, or power it off"};
    }
    case PoisonProgress::no_rail:
      return PoisonEnd{FenceResult::failed, "no rail to " + partner + " is connected, so the order was not sent"};
    case PoisonProgress::not_known:
      return PoisonEnd{FenceResult::failed, "refused: ccmd on " + partner +
                                                " does not support poison; install the same version on both nodes"};
    case PoisonProgress::lost:
      return PoisonEnd{FenceResult::unknown, "every rail to " + partner + " was lost before it answered"};
    case PoisonProgress::restarted:
      return PoisonEnd{FenceResult::unknown, "ccmd on " + partner + " restarted before it answered"};
    case PoisonProgress::rebooted:
      return PoisonEnd{FenceResult::unknown, partner + " was reset before it answered; its new boot ID is the proof"};
  }
  return std::nullopt;
}

}  // namespace

std::string sentence_of(const FenceStep& step) {
  const bool poison = step.method == FenceKind::poison;
  switch (step.kind) {
    case FenceStep::Kind::waiting:
      return step.device + ": waiting for its configured delay";
    case FenceStep::Kind::acting:
      return step.device + (poison ? ": ordering the partner to stop all pools" : ": running");
    case FenceStep::Kind::taken:
      return step.device + ": the partner accepted the order and is stopping its pools";
    case FenceStep::Kind::resets:
      return step.device + ": the pools did not stop, so the partner is resetting itself; waiting for it to boot";
    case FenceStep::Kind::checking:
      return step.device + ": reported success; verifying the status";
    case FenceStep::Kind::on_again:
      return step.device + ": powered on again";
    case FenceStep::Kind::left_off:
      return step.device + ": the partner may still be off, because powering it on failed: " + step.reason +
             "; check it and power it on manually";
    case FenceStep::Kind::answered:
      break;
  }
  std::string text = step.device + ": result ";
  text += text_of(step.result);
  text += " after " + std::to_string(step.took / std::chrono::milliseconds(1)) + " ms";
  return step.reason.empty() ? text : text + ": " + step.reason;
}

Fencer::Fencer(ProcessRunner& runner, sd_event* loop, const Clock& clock, const FencingConfig& config,
               Poisoner& poisoner, FenceMonitor& monitor)
    : runner_(&runner), loop_(loop), clock_(&clock), config_(&config), poisoner_(&poisoner), monitor_(&monitor) {}

template <void (Fencer::*Next)()>
void Fencer::call_after(Duration delay) {
  timer_ = call_at(
      loop_, clock_->now() + delay,
      [](sd_event_source*, std::uint64_t, void* context) {
        auto* self = static_cast<Fencer*>(context);
        self->timer_.reset();
        (self->*Next)();
        return 0;
      },
      this);
}

void Fencer::fence(const NodeName& target, OnStep on_step, Done done, StartFence how) {
  HAPAIR_CHECK(idle(), "one round of fencing at a time");
  on_step_ = std::move(on_step);
  ++rounds_;
  round_ = std::make_unique<Round>();
  round_->target = target;
  round_->in_turn = how.in_turn;
  round_->done = std::move(done);
  round_->started_at = clock_->now();
  // An "on" of the last round that is under way could come after this one's "off".
  if (!running_) timer_ = call_soon(loop_, on_begin, this);
}

int Fencer::on_begin(sd_event_source*, void* context) {
  auto* self = static_cast<Fencer*>(context);
  self->timer_.reset();
  self->round_->begun = true;
  if (self->config_->devices.empty()) {
    self->round_->reasons = "no fence device is configured";
    self->finish(FenceResult::failed);
  } else {
    self->begin_device();
  }
  return 0;
}

void Fencer::abandon() {
  if (idle()) return;
  timer_.reset();
  running_.reset();
  poisoner_->withdraw_poison();
  round_.reset();
  ++rounds_;
  release_devices();
  switch_on_later();
}

void Fencer::begin_device() {
  if (round_->cancelled) return finish_unconfirmed();
  release_devices();
  round_->sent_at.reset();
  round_->device_started_at = clock_->now();
  round_->last_device = device().name;
  if (device().delay == Duration::zero()) return prepare();
  if (report_step(FenceStep::Kind::waiting) && !round_->cancelled) call_after<&Fencer::prepare>(device().delay);
}

void Fencer::prepare() {
  FenceDevice& by = monitored();
  const bool untrusted = by.needs_trust() && by.trust().trust() == Trust::untrusted;
  if (untrusted || by.contract().status == StatusMeaning::unusable)
    return device_answered(FenceResult::failed, by.problem());
  round_->first_call_at = clock_->now();
  by.reserve();
  monitor_->wake();
  if (!by.needs_trust() && by.contract().status != StatusMeaning::message) return act();
  by.begin_reading();
  run_agent(device(), "status", &Fencer::prepared);
}

void Fencer::prepared(const ProcessResult& status) {
  const std::uint64_t round = rounds_;
  const PowerState state = monitored().take_reading(status);
  if (rounds_ != round || round_->cancelled) return;
  if (state == PowerState::on) return act();
  if (state == PowerState::unknown) {
    return device_answered(FenceResult::failed, "the status query failed: " + failure_of(device(), status));
  }
  // With an old pill on the disk, fence_sbd would report success without waiting for msgwait.
  if (monitored().contract().status == StatusMeaning::message) return run_agent(device(), "on", &Fencer::cleared);
  if (!monitored().trust().off_is_proof()) {
    return device_answered(FenceResult::failed,
                           "it reads \"off\" already, which is no proof: it has never read \"on\" while " +
                               round_->target.text() + " was alive");
  }
  if (device().action == FenceAction::reboot) remember_to_switch_on(round_->device);
  device_answered(FenceResult::confirmed, "");
}

void Fencer::cleared(const ProcessResult& result) {
  if (result.end == ProcessResult::End::exited && result.code == kSuccess) return act();
  device_answered(FenceResult::failed, "the old SBD message could not be cleared: " + failure_of(device(), result));
}

void Fencer::act() {
  const std::uint64_t round = rounds_;
  monitor_->refresh_partner();
  if (rounds_ != round || round_->cancelled) return;
  if (!report_step(FenceStep::Kind::acting) || round_->cancelled) return;
  round_->sent_at = clock_->now();
  if (device().kind == FenceKind::poison) return give_poison();
  if (device().action == FenceAction::reboot) remember_to_switch_on(round_->device);
  monitored().trust().on_switched_off();
  run_agent(device(), "off", &Fencer::acted);
}

void Fencer::check() {
  monitored().begin_reading();
  run_agent(device(), "status", &Fencer::checked);
}

void Fencer::cancel(bool withdraw_poison) {
  if (idle()) return;
  round_->cancelled = true;
  if (!round_->begun) return;
  if (round_->sent_at) {
    if (device().kind != FenceKind::poison || !withdraw_poison) return;
    poisoner_->withdraw_poison();
    round_->any_unknown = true;
    round_->reasons = device().name + ": the order was withdrawn, because it is no longer needed";
  }
  running_.reset();
  call_after<&Fencer::finish_unconfirmed>({});
}

void Fencer::finish_unconfirmed() { finish(round_->any_unknown ? FenceResult::unknown : FenceResult::failed); }

void Fencer::release_devices() {
  for (std::size_t i = 0; i < monitor_->size(); ++i) monitor_->device(i).release();
  monitor_->wake();
}

// ---- poison --------------------------------------------------------------------------------------------------------

void Fencer::give_poison() {
  const bool given = poisoner_->poison([this](const PoisonNews& news) { hear_of_poison(news); });
  if (!given) {
    return device_answered(FenceResult::failed, "the local ccmd is not running, so the order was not sent; start ccmd");
  }
  timer_ = call_at(loop_, clock_->now() + device().timeout, on_poison_timeout, this);
}

int Fencer::on_poison_timeout(sd_event_source*, std::uint64_t, void* context) {
  auto* self = static_cast<Fencer*>(context);
  self->timer_.reset();
  self->poisoner_->withdraw_poison();
  self->device_answered(FenceResult::unknown, self->round_->target.text() +
                                                  " did not answer within timeout_ms; its pools may still be running");
  return 0;
}

void Fencer::hear_of_poison(const PoisonNews& news) {
  const bool resets = news.progress == ccm::PoisonProgress::resetting;
  if (!news.own_ccm_lost && (resets || news.progress == ccm::PoisonProgress::accepted)) {
    (void)report_step(resets ? FenceStep::Kind::resets : FenceStep::Kind::taken);
    return;
  }
  const auto end = end_of_poison(news, round_->target.text());
  if (!end) return;
  timer_.reset();
  poisoner_->withdraw_poison();
  device_answered(end->result, end->reason);
}

// For the current device's next call. SBD acts long before its calls return.
Duration Fencer::time_left() const {
  if (!round_->in_turn || monitored().contract().status == StatusMeaning::message) return device().timeout;
  return std::max(kBmcPollInterval, round_->first_call_at + device().timeout - clock_->now());
}

void Fencer::run_agent(const FenceDeviceConfig& by, std::string_view action,
                       void (Fencer::*next)(const ProcessResult&)) {
  ProcessSpec call = fence_call(by, action);
  if (round_ && round_->sent_at) call.timeout = time_left();
  running_ = runner_->run(std::move(call), [this, next](const ProcessResult& result) {
    const auto ended = std::move(running_);  // lives until its callback, this one, is over
    (this->*next)(result);
  });
}

void Fencer::acted(const ProcessResult& raw) {
  const ProcessResult result = redacted(device(), raw);
  if (const auto why = without_answer("off", result)) {
    const bool nothing_ran = result.end == ProcessResult::End::could_not_start;
    if (nothing_ran) std::erase(off_, round_->device);
    return device_answered(nothing_ran ? FenceResult::failed : FenceResult::unknown, *why);
  }
  round_->objection.clear();
  if (result.code != kSuccess) {
    round_->objection = "\"off\" exited with code " + std::to_string(result.code) + words_of(result);
    if (device().kind == FenceKind::ipmi) return check();  // only the reply may have been lost
    if (result.code != kGenericError) return device_answered(FenceResult::unknown, round_->objection);
    if (device().level != config_->devices.back().level) return device_answered(FenceResult::failed, round_->objection);
    // Agents answer so too where the plug did not go off in time, and may be off by now. Asked of the last ones alone:
    // a device that is not there takes its time to say so, and the next one waits for that.
    return check();
  }
  if (report_step(FenceStep::Kind::checking)) check();
}

void Fencer::checked(const ProcessResult& raw) {
  const std::uint64_t round = rounds_;
  const PowerState state = monitored().take_reading(raw);
  if (rounds_ != round) return;
  const ProcessResult result = redacted(device(), raw);
  if (!round_->objection.empty() && device().kind != FenceKind::ipmi) {
    const bool is_off = state == PowerState::off;
    // No proof, for the device contradicts itself; the next round has one.
    return is_off ? device_answered(FenceResult::unknown, round_->objection + ", but \"status\" reports that " +
                                                              round_->target.text() + " is now off")
                  : device_answered(FenceResult::failed, round_->objection);
  }
  // A BMC acknowledges the command before the power drops. Fence agents wait for that themselves.
  if (device().kind == FenceKind::ipmi && state != PowerState::off) {
    const Instant began = round_->in_turn ? round_->first_call_at : *round_->sent_at;
    if (clock_->now() - began < device().timeout) return call_after<&Fencer::check>(kBmcPollInterval);
    if (!round_->objection.empty()) return device_answered(FenceResult::unknown, round_->objection);
    return device_answered(FenceResult::unknown,
                           "the BMC accepted \"off\", but did not report power off within timeout_ms");
  }
  if (const auto why = without_answer("status", result)) {
    device_answered(FenceResult::unknown, "\"off\" succeeded, but " + *why);
  } else if (state == PowerState::off) {
    device_answered(FenceResult::confirmed, "");
  } else if (state == PowerState::on) {
    device_answered(FenceResult::failed, "\"off\" succeeded, but \"status\" reports that " + round_->target.text() +
                                             " is still on; check the device's plug and wiring");
  } else {
    device_answered(FenceResult::unknown, "\"off\" succeeded, but \"status\" exited with code " +
                                              std::to_string(result.code) + words_of(result));
  }
}

// False where whoever was told has ended the round on that, or begun another.
bool Fencer::tell(const FenceStep& step) {
  const std::uint64_t round = rounds_;
  if (const OnStep on_step = on_step_) on_step(step);
  return rounds_ == round;
}

bool Fencer::report_step(FenceStep::Kind kind) {
  return tell({kind, device().name, device().kind, FenceResult::unknown, "", Duration::zero()});
}

void Fencer::device_answered(FenceResult result, const std::string& reason) {
  const std::string name = device().name;
  const Duration took = clock_->now() - round_->device_started_at;
  if (!tell({FenceStep::Kind::answered, name, device().kind, result, reason, took})) return;
  const auto& devices = config_->devices;
  if (result == FenceResult::confirmed) {
    round_->by_partner = device().kind == FenceKind::poison;
    round_->by_disks = (round_->confirmed.empty() || round_->by_disks) &&
                       (monitored().contract().status == StatusMeaning::access || !switches_power(device()));
    const std::size_t next = round_->device + 1;
    if (next == devices.size() || devices[next].level != device().level) return finish(FenceResult::confirmed);
    round_->confirmed += (round_->confirmed.empty() ? "" : ", ") + name;
    if (round_->sent_at && monitored().needs_trust()) incomplete_.insert(name);
    round_->device = next;
    return begin_device();
  }
  round_->any_unknown = round_->any_unknown || result == FenceResult::unknown;
  if (!round_->reasons.empty()) round_->reasons += "; ";
  round_->reasons += name + ": " + reason;
  // A partner with two power supplies runs on with one.
  if (!round_->confirmed.empty()) round_->reasons += " (confirmed, but not enough alone: " + round_->confirmed + ")";
  next_level();
}

void Fencer::next_level() {
  const auto& devices = config_->devices;
  const int level = device().level;
  if (round_->cancelled) return finish_unconfirmed();
  round_->confirmed.clear();
  while (round_->device < devices.size() && devices[round_->device].level == level) ++round_->device;
  if (round_->device < devices.size()) {
    begin_device();
  } else {
    finish_unconfirmed();
  }
}

void Fencer::finish(FenceResult result) {
  const auto round = std::move(round_);
  timer_.reset();
  release_devices();
  if (result == FenceResult::confirmed) {
    incomplete_.clear();
    std::erase_if(off_, [this](std::size_t i) { return config_->devices[i].action != FenceAction::reboot; });
  }
  switch_on_later();  // before `done`, which may begin the next round
  round->done({.result = result,
               .device = round->last_device,
               .reason = result == FenceResult::confirmed ? "" : round->reasons,
               .took = clock_->now() - round->started_at,
               .by_partner = round->by_partner,
               .by_disks = round->by_disks && !round->by_partner});
}

// ---- on again ------------------------------------------------------------------------------------------------------

// Not at once: a power supply bridges a short cut, and then nothing was off.
void Fencer::switch_on_later() {
  if (!off_.empty()) call_after<&Fencer::switch_on>(config_->off_time);
}

void Fencer::remember_to_switch_on(std::size_t device) {
  if (std::ranges::count(off_, device) == 0) off_.push_back(device);
}

void Fencer::undo_incomplete_levels() {
  if (!idle() || incomplete_.empty()) return;
  for (std::size_t i = 0; i < config_->devices.size(); ++i) {
    if (incomplete_.contains(config_->devices[i].name)) remember_to_switch_on(i);
  }
  incomplete_.clear();
  if (!running_) switch_on_later();
}

void Fencer::restore(int level, OnStep on_step) {
  for (std::size_t i = 0; i < config_->devices.size(); ++i) {
    if (config_->devices[i].level == level && config_->devices[i].action == FenceAction::reboot)
      remember_to_switch_on(i);
  }
  if (!idle() || running_) return;
  on_step_ = std::move(on_step);
  switch_on_later();
}

void Fencer::switch_on() {
  if (!off_.empty()) run_agent(monitor_->device(off_.front()).config(), "on", &Fencer::switched_on);
}

void Fencer::switched_on(const ProcessResult& raw) {
  const FenceDeviceConfig& by = config_->devices[off_.front()];
  const ProcessResult result = redacted(by, raw);
  off_.erase(off_.begin());
  std::string reason = without_answer("on", result).value_or("");
  if (reason.empty() && result.code != kSuccess) {
    reason = "\"on\" exited with code " + std::to_string(result.code) + words_of(result);
  }
  const auto kind = reason.empty() ? FenceStep::Kind::on_again : FenceStep::Kind::left_off;
  (void)tell({kind, by.name, by.kind, FenceResult::unknown, reason, Duration::zero()});
  if (timer_) return;  // whoever was told has begun a round
  if (idle()) return switch_on();
  timer_ = call_soon(loop_, on_begin, this);
}

}  // namespace hapair::agent
